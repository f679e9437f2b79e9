/** `_tasks`. A request with `wait_for_completion=false` does its work before it answers, so every task is complete. */
import type { SearchNode } from '../../indices/node.ts'
import type { Json } from '../../body/json-text.ts'
import { notFound } from '../../body/errors.ts'
import { route, type Answer, type Route } from '../router.ts'

const tasksMax = 1_000

/** Keeps the response of a request, and returns the answer that names its task. */
export function finishedTask(node: SearchNode, action: string, response: Json): Answer {
  const { took, timed_out: _, failures: __, ...status } = response
  const now = node.clock.now()
  // With the time in it, a number from before a restart does not name another task.
  let id = now
  while (node.tasks.has(`${node.id}:${id}`)) id++
  const times = { start_time_in_millis: now - Number(took), running_time_in_nanos: Number(took) * 1e6 }
  const task = { node: node.id, id, type: 'transport', action, status, description: action, ...times, cancellable: true, headers: {} }
  node.tasks.set(`${node.id}:${id}`, { completed: true, task, response })
  if (node.tasks.size > tasksMax) node.tasks.delete(node.tasks.keys().next().value!)
  return { body: { task: `${node.id}:${id}` } }
}

export const taskRoutes: readonly Route[] = [
  ...route('GET', '/_tasks', 'actions detailed group_by nodes parent_task_id timeout wait_for_completion', () => ({ body: { nodes: {} } })),
  ...route('GET', '/_tasks/{id}', 'timeout wait_for_completion', (node, request) => {
    const body = node.tasks.get(request.text('id')!)
    if (!body) throw notFound(`task [${request.text('id')}] is not known. Results are kept for the last ${tasksMax} tasks, until a restart`)
    return { body }
  }),
]

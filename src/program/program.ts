/** Chooses between the bundle of a program and its modules. */
import { statSync } from 'node:fs'
import { runBundle } from './bundle.ts'

/** Runs a program of scripts/bundle.js, or its modules if they are newer, because `npm run dev` writes them alone. */
export async function runProgram(name: string, modules: () => Promise<unknown>): Promise<void> {
  // The library for zstd asks for a report while it loads. Node would look up the name of each connected client for it, and stand still.
  Object.assign(process.report, { excludeNetwork: true })
  const inOne = new URL(`../start/${name}.cjs`, import.meta.url)
  const age = (file: URL): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
  if (age(inOne) > age(new URL('../.tsbuildinfo', import.meta.url))) runBundle(inOne)
  else await modules()
}

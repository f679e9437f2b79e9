import { markOf } from '../../elastic/document-ids.ts'
import type { OutputFactory } from '../plugin-io.ts'

/** Sends events to other pipelines of this program. They are accepted when those pipelines have delivered them. */
export const pipeline: OutputFactory = (settings, io) => {
  const addresses = settings.list('send_to')
  if (addresses.length === 0) settings.fail('needs the setting send_to: the address of a pipeline input')
  const waits = settings.boolean('ensure_delivery', true)
  let giveUp: (reason: Error) => void = () => {}
  const given = new Promise<never>((_, fail) => (giveUp = fail))
  given.catch(() => {})
  return {
    async write(events) {
      // An event that several pipelines receive becomes one document for each of them.
      const marks = events.map((event) => (event.useId() ? markOf(addresses[0]) : ''))
      const sending = addresses.map(async (address, index) => {
        if (!io.addresses.has(address)) {
          const facts = { address, events: events.length }
          io.logger.warn(waits ? 'no pipeline has the address; events wait' : 'no pipeline has the address; dropping events', facts)
          if (!waits) return io.dropped(events.length)
        }
        const deliver = await io.addresses.find(address)
        await deliver(
          events.map((event, at) => {
            const copy = event.clone()
            copy.id = event.id === undefined ? undefined : `${event.id}${index === 0 ? marks[at] : `@${address}`}`
            return copy
          }),
        )
      })
      await Promise.race([Promise.all(sending), given])
    },
    async close() {},
    giveUp: () => giveUp(new Error('no pipeline accepted the events')),
  }
}

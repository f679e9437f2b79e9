import { copyOf, type Fields } from '../event/event.ts'
import type { InputFactory } from '../plugin-io.ts'

/** Receives events that other pipelines of this program send to an address. */
export const pipeline: InputFactory = (settings, io, make) => {
  const address = settings.required('address')
  let wake = (): void => {}
  let isStopped = false
  return {
    // The sending pipeline waits until the events are delivered here.
    keepsPosition: true,
    async run(deliver) {
      const isOpen = io.addresses.open(address, (events) =>
        deliver(
          events.map((event) => {
            const made = make({ ...(copyOf(event.fields) as Fields), '@metadata': copyOf(event.metadata) })
            made.id = event.id
            return made
          }),
        ),
      )
      if (!isOpen) settings.fail(`another pipeline already has the address ${address}`)
      if (!isStopped) await new Promise<void>((done) => (wake = done))
      io.addresses.close(address)
    },
    stop() {
      isStopped = true
      wake()
    },
  }
}

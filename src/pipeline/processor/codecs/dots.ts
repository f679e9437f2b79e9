import type { Codec, CodecFactory } from './codec-interface.ts'

/** Prints a dot for each event, to show that something happens. */
export const dots: CodecFactory = () => {
  const make = (): Codec => ({
    decode: (_, emit) => emit({ message: '', tags: ['_dots_only_writes'] }),
    flush: () => {},
    encode: () => '.',
    fork: make,
  })
  return make
}

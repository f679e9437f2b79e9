/** The sources of documents. They stay in the buffers of their requests, because many strings would slow down the garbage collector. */

export interface SourceBytes {
  readonly body: Buffer
  readonly start: number
  readonly end: number
}
export const wholeBytes = (body: Buffer): SourceBytes => ({ body, start: 0, end: body.length })
export const bytesOfText = (text: string): SourceBytes => wholeBytes(Buffer.from(text))
export const textOfBytes = ({ body, start, end }: SourceBytes): string => body.toString('utf8', start, end)
export const noSource: SourceBytes = { body: Buffer.alloc(0), start: 0, end: 0 }

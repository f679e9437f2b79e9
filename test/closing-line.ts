import { stripVTControlCharacters } from 'node:util'
import type { Reporter, TestModule, Vitest } from 'vitest/node'

const longestReason = 1_500
/** If the differing lines are shown separately, the message before them may be cut off. */
const longestBeforeDifference = 700

/** The part of a test's error that vitest passes to reporters. */
interface Reason {
  readonly message?: string
  /** For assertions: the expected and the received value, line by line. */
  readonly diff?: string
  readonly cause?: unknown
}

/**
 * Ends a run with one line that programs can parse: "N passed, N failed, N skipped". Before it there is one line for each failure, "failed:
 * FILE > TEST: REASON", so that the end of a long output names all problems. Skipped tests are named before those.
 */
export default class ClosingLine implements Reporter {
  #isFiltered = false

  onInit({ config }: Vitest): void {
    // With `-t`, all other tests count as skipped.
    this.#isFiltered = config.testNamePattern !== undefined
  }
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly Reason[]): void {
    for (const module of this.#isFiltered ? [] : modules)
      for (const test of module.children.allTests('skipped')) console.log(`skipped: ${module.relativeModuleId} > ${test.fullName}`)
    const count = { passed: 0, failed: 0, skipped: 0 }
    const failure = (name: string, reasons: readonly Reason[]) => console.log(`failed: ${name}: ${reasons.map(reported).join('; ')}`)
    // An error outside of any test fails the run, whatever the results of the tests.
    for (const error of unhandledErrors) {
      count.failed++
      failure('outside of every test', [error])
    }
    for (const module of modules) {
      let failedHere = 0
      for (const test of module.children.allTests()) {
        const result = test.result()
        if (result.state === 'pending') continue
        count[result.state]++
        if (result.state !== 'failed') continue
        failedHere++
        failure(`${module.relativeModuleId} > ${test.fullName}`, result.errors)
      }
      // Failed setups have no failed test, and neither do files that could not be loaded.
      for (const suite of module.children.allSuites()) {
        if (suite.errors().length === 0) continue
        count.failed++
        failedHere++
        failure(`${module.relativeModuleId} > ${suite.fullName}`, suite.errors())
      }
      if (module.state() !== 'failed' || failedHere > 0) continue
      count.failed++
      failure(module.relativeModuleId, module.errors())
    }
    console.log(`${count.passed} passed, ${count.failed} failed, ${count.skipped} skipped`)
  }
}

/** A failure as one line: the message, its cause, and of two long values only the differences. */
export function reported({ message = 'no message', diff, cause }: Reason): string {
  const difference = differing(diff)
  const because = cause !== null && typeof cause === 'object' && 'message' in cause ? ` (because: ${String(cause.message)})` : ''
  const sentence = onOneLine(message + because)
  if (difference === '' || sentence.length + difference.length <= longestBeforeDifference) return sentence.slice(0, longestReason)
  return `${sentence.slice(0, longestBeforeDifference)} | ${difference}`.slice(0, longestReason)
}
/** The lines of a diff that differ, behind their sign. */
function differing(diff = ''): string {
  const lines = stripVTControlCharacters(diff).split('\n')
  return onOneLine(lines.filter((line) => /^[-+] (?!Expected|Received)/.test(line)).join(' '))
}
function onOneLine(text: string): string {
  return stripVTControlCharacters(text).replace(/\s+/g, ' ')
}

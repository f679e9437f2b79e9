import { createHash } from 'node:crypto'
import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const long = /^test\/(?:manual|simulation|ottla|cli|local)\//

/** Starts the files of the rooms with long tests first, so that no long test runs alone at the end. `--sequence.shuffle` shuffles all. */
export default class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { root, sequence } = this.ctx.config
    const nameOf = ({ moduleId }: TestSpecification): string => relative(root, moduleId)
    if (sequence.shuffle) {
      const place = (file: TestSpecification): string =>
        createHash('sha1')
          .update(`${sequence.seed} ${nameOf(file)}`)
          .digest('hex')
      return [...files].sort((one, other) => (place(one) < place(other) ? -1 : 1))
    }
    const sorted = await super.sort(files)
    return [...sorted.filter((file) => long.test(nameOf(file))), ...sorted.filter((file) => !long.test(nameOf(file)))]
  }
}

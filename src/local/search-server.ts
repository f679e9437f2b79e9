/** The thread of `ottla up --search-port`. Searches do not block the event loop of the broker there. */
import { runProgram } from '../program/program.ts'

await runProgram('search-program', () => import('./search-program.ts'))

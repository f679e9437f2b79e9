/** The program behind kafka-server-start.sh. Other tools find a running server by this file's name. */
import { runProgram } from '../../program/program.ts'
import { tuneForBroker } from '../tool/tuning.ts'

tuneForBroker()
await runProgram('kafka-server', () => import('./kafka-server.ts'))

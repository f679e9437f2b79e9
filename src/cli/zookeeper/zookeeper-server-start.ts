/** The program behind zookeeper-server-start.sh. Other tools find a running server by this file's name. */
import { runProgram } from '../../program/program.ts'
import { tuneForServer } from '../tool/tuning.ts'

tuneForServer()
await runProgram('zookeeper-server', () => import('./zookeeper-server.ts'))

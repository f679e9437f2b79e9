/**
 * An ensemble of Apache and Ottla changes from clear text to TLS and logins under load, one server after the other, and back. Nothing
 * acknowledged is lost, and no session ends.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterEach, expect, test } from 'vitest'
import { judge } from '../../../src/simulation/checkers/histories.ts'
import { Ensemble, type Make } from '../ensemble.ts'
import { memberLogins, memberStores, protectedMembers } from '../member-security.ts'
import { describeWith } from '../programs.ts'
import { Workload } from '../workload.ts'

const folder = mkdtempSync(`${tmpdir()}/ottla-interop-members-`)
let ensemble: Ensemble | undefined
let workload: Workload | undefined
afterEach(async () => {
  workload?.dispose()
  await ensemble?.dispose()
  ensemble = workload = undefined
  rmSync(folder, { recursive: true, force: true })
})

/** The steps of Apache's manual, for TLS and logins at once. */
const steps = [
  { 'portUnification': true, 'quorum.auth.enableSasl': true },
  { 'portUnification': true, 'quorum.auth.enableSasl': true, 'sslQuorum': true, 'quorum.auth.learnerRequireSasl': true },
  protectedMembers,
]
const makes: readonly Make[] = ['ottla', 'apache', 'ottla']

describeWith(['apache'], `an ensemble of ${makes.join(', ')}`, () => {
  test('changes to TLS and logins and back', { timeout: 1_200_000 }, async () => {
    const env = memberLogins(folder)
    const { servers } = (ensemble = await Ensemble.start(makes, { env, config: memberStores, sessionTimeoutMs: 60_000 }))
    workload = await Workload.start({ kazoo: false, clients: [ensemble.addresses, ensemble.addresses.toReversed()] })
    const off = { 'sslQuorum': false, 'quorum.auth.learnerRequireSasl': false, 'quorum.auth.serverRequireSasl': false }
    for (const step of [...steps, ...steps.slice(0, -1).toReversed(), { 'portUnification': false, 'quorum.auth.enableSasl': false }])
      for (const at of servers.keys()) {
        await servers[at].stop()
        await workload.progress(50)
        await (await ensemble.replace(at, makes[at], { ...off, ...step })).start()
        await ensemble.allServe()
        await workload.progress(100)
      }
    const tally = judge(await workload.finish(ensemble.addresses))
    console.log(JSON.stringify({ ...tally, expired: workload.expired }))
    expect(tally.writes).toBeGreaterThan(500)
    expect(workload.expired).toBe(0)
    await ensemble.agreed()
  })
})

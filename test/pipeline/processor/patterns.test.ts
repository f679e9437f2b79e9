/** Lines as the programs write them. The names of the fields are those of Logstash. */
import { expect, test } from 'vitest'
import { filtered } from './bench.ts'

const fieldsOf = (pattern: string, message: string, compatibility = 'v8') => {
  const [{ '@timestamp': _timestamp, '@version': _version, 'message': _message, ...fields }] = filtered(
    `filter { grok { ecs_compatibility => ${compatibility} match => { "message" => "^%{${pattern}}" } } }`,
    [{ message }],
  )
  return fields
}

test('a line of CloudFront', () => {
  const line =
    '2026-12-04\t21:02:31\tLAX1\t392\t192.0.2.100\tGET\td111.cloudfront.net\t/index.html\t200\t-\tMozilla/5.0%20(X11)\t-\t-\tHit\tSOX4xwn4==\td111.cloudfront.net\thttps\t23\t0.001\t-\tTLSv1.2\tECDHE-RSA-AES128-GCM-SHA256\tHit\tHTTP/2.0\t-\t-'
  expect(fieldsOf('CLOUDFRONT_ACCESS_LOG', line)).toMatchObject({
    timestamp: '2026-12-04\t21:02:31',
    aws: { cloudfront: { x_edge_location: 'LAX1', x_edge_result_type: 'Hit', time_taken: 0.001, ssl_protocol: 'TLSv1.2' } },
    http: { request: { method: 'GET' }, response: { status_code: 200 } },
    url: { domain: 'd111.cloudfront.net', path: '/index.html' },
    source: { ip: '192.0.2.100', bytes: 23 },
  })
  expect(fieldsOf('CLOUDFRONT_ACCESS_LOG', line, 'disabled')).toMatchObject({ clientip: '192.0.2.100', sc_status: 200, referrer: '-' })
})
test('lines of a Juniper firewall', () => {
  const session = '192.0.2.1/52000->198.51.100.2/443 junos-https 203.0.113.1/4000->198.51.100.2/443 r1 None 6 web trust untrust 15'
  const created = fieldsOf('RT_FLOW2', `RT_FLOW_SESSION_CREATE: session created ${session} N/A`)
  expect(created).not.toHaveProperty('juniper.srx.dst_nat_rule_name')
  expect(created).toMatchObject({
    source: { ip: '192.0.2.1', port: 52000, nat: { ip: '203.0.113.1', port: 4000 } },
    rule: { name: 'web' },
    juniper: { srx: { tag: 'RT_FLOW_SESSION_CREATE', session_id: '15' } },
  })
  const closed = `RT_FLOW_SESSION_CLOSE: session closed TCP FIN: ${session} 5(600) 4(700) 9 UNKNOWN`
  expect(fieldsOf('RT_FLOW1', closed, 'disabled')).toMatchObject({ 'src-ip': '192.0.2.1', 'sent': '600', 'elapsed-time': '9' })
  const denied = 'RT_FLOW_SESSION_DENY: session denied 192.0.2.1/52000->198.51.100.2/23 junos-telnet 6(0) deny-all trust untrust UNKNOWN'
  expect(fieldsOf('RT_FLOW3', denied)).toMatchObject({ destination: { port: 23 }, observer: { egress: { zone: 'untrust' } } })
})
test('a query log of BIND', () => {
  const line =
    '17-Feb-2026 23:06:56.326 queries: info: client 172.26.0.1#12345 (test.example.com): query: test.example.com IN A +E(0)K (172.26.0.3)'
  expect(fieldsOf('BIND9_QUERYLOG', line)).toMatchObject({
    dns: { question: { name: 'test.example.com', type: 'A' } },
    client: { port: 12345 },
  })
})
test('a session of PAM', () => {
  const line = 'Feb  4 09:05:01 web1 sshd[77]: pam_unix(sshd:session): session opened for user alice by (uid=0)'
  expect(fieldsOf('SYSLOGPAMSESSION', line)).toMatchObject({
    user: { name: 'alice' },
    system: { auth: { pam: { session_state: 'opened' } } },
  })
  expect(fieldsOf('SYSLOGPAMSESSION', line, 'disabled')).toMatchObject({
    username: 'alice',
    pam_session_state: 'opened',
    pam_by: '(uid=0)',
  })
})

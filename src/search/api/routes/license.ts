/** `_license` and `_xpack`. Filebeat and Logstash refuse a server without them. */
import { isoTime } from '../../../text/calendar.ts'
import type { SearchNode } from '../../indices/node.ts'
import { type Answer, route, type Route } from '../router.ts'

/** Clients check the type before they send documents. It enables nothing: this server has no paid features. */
function license(node: SearchNode): Answer {
  return {
    body: {
      license: {
        status: 'active',
        uid: node.clusterUuid,
        type: 'basic',
        issue_date: isoTime(node.startedMs),
        issue_date_in_millis: node.startedMs,
        max_nodes: 1000,
        issued_to: node.clusterName,
        issuer: 'elasticsearch',
        start_date_in_millis: -1,
      },
    },
  }
}

function xpack(node: SearchNode): Answer {
  return {
    body: {
      build: { hash: 'unknown', date: isoTime(node.startedMs) },
      license: { uid: node.clusterUuid, type: 'basic', mode: 'basic', status: 'active' },
      features: { data_tiers: { available: true, enabled: true } },
      tagline: 'You know, for X',
    },
  }
}

export const licenseRoutes: readonly Route[] = [
  ...route('GET', '/_license', 'local accept_enterprise', license),
  ...route('GET', '/_xpack', 'categories accept_enterprise', xpack),
]

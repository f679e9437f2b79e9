/** Patterns for the logs of firewalls: messages of Cisco's ASA by their numbers, and lines of Linux's iptables. */

const action = '{CISCO_ACTION cisco.asa.outcome|action}'
const direction = '{CISCO_DIRECTION cisco.asa.network.direction|direction}'
const transport = '{WORD cisco.asa.network.transport|protocol}'
const reason = '{CISCO_REASON event.reason|reason}'
const rule = '{DATA cisco.asa.rule_name|policy_id}'
const flags = '{DATA cisco.asa.tcp_flags|tcp_flags}'
const icmp = 'type {INT cisco.asa.icmp_type:int|icmp_type}, code {INT cisco.asa.icmp_code:int|icmp_code}'
const hashes = '\\[{DATA @metadata.cisco.asa.hashcode1|hashcode1}, {DATA @metadata.cisco.asa.hashcode2|hashcode2}\\]'
const ingress = '{NOTSPACE observer.ingress.interface.name|src_interface}'
const egress = '{NOTSPACE observer.egress.interface.name|dst_interface}'
const onInterface = 'on interface {NOTSPACE observer.egress.interface.name|interface}'
const unit = '\\((?:Primary|Secondary)\\)'
const monitored = '[Ii]nterface {NOTSPACE network.interface.name|interface_name}'

const [from, to] = (['source src', 'destination dst'] as const).map((names) => {
  const [end, before] = names.split(' ')
  const ip = `{IP ${end}.ip|${before}_ip}`
  const port = `{INT ${end}.port:int|${before}_port}`
  return {
    ip,
    port,
    address: `${ip}/${port}`,
    user: `(?:\\({DATA ${end}.user.name|${before}_fwuser}\\))?`,
    nat: `(?: \\({IP ${end}.nat.ip|${before}_mapped_ip}/{INT ${end}.nat.port:int|${before}_mapped_port}\\))?`,
    host: `(?:${ip}|{HOSTNAME ${end}.address|${before}_host})(?:/${port})?`,
  }
})
const hits = 'hit-cnt {INT cisco.asa.hit_count:int|hit_count} '
const ipsec = (word: string): string => `\\(SPI=\\s?{DATA cisco.asa.ipsec.spi|spi}${word}\\)`
const security = '{WORD cisco.asa.network.type|protocol}'
const rate = (kind: string, before: string): string => `is {INT cisco.asa.burst.${kind}:int|${before}} per second, max configured rate is`

const cisco: Readonly<Record<string, string>> = {
  '104001': `${unit} Switching to ACTIVE - {GREEDYDATA event.reason|switch_reason}`,
  '104002': `${unit} Switching to STANDBY - {GREEDYDATA event.reason|switch_reason}`,
  '104003': `${unit} Switching to FAILED\\.`,
  '104004': `${unit} Switching to OK\\.`,
  '105003': `${unit} Monitoring on ${monitored} waiting`,
  '105004': `${unit} Monitoring on ${monitored} normal`,
  '105005': `${unit} Lost Failover communications with mate on ${monitored}`,
  '105008': `${unit} Testing ${monitored}`,
  '105009': `${unit} Testing on ${monitored} (?:Passed|Failed)`,
  '106001': `${direction} ${transport} connection ${action} from ${from.address} to ${to.address} flags ${flags} ${onInterface}`,
  '106006_106007_106010': `${action} ${direction} ${transport} (?:from|src) ${from.address}${from.user} (?:to|dst) ${to.address}${to.user} (?:${onInterface}|due to ${reason})`,
  '106014': `${action} ${direction} ${transport} src ${ingress}:${from.ip}${from.user} dst ${egress}:${to.ip}${to.user}\\s?\\(${icmp}\\)`,
  '106015': `${action} ${transport} \\(${rule}\\) from ${from.address} to ${to.address} flags ${flags} ${onInterface}`,
  '106021': `${action} ${transport} reverse path check from ${from.ip} to ${to.ip} ${onInterface}`,
  '106023': `${action}(?: protocol)? ${transport} src ${ingress}:${from.host}${from.user} dst ${egress}:${to.host}${to.user}(?: \\(${icmp}\\))? by access-group "?${rule}"? ${hashes}`,
  '106100_2_3': `access-list ${rule} ${action} ${transport} for user '{DATA user.name|src_fwuser}' ${ingress.replace('NOTSPACE', 'DATA')}/${from.ip}\\(${from.port}\\) -> ${egress.replace('NOTSPACE', 'DATA')}/${to.ip}\\(${to.port}\\) ${hits}(?:first hit|{INT cisco.asa.interval:int|interval}-second interval) ${hashes}`,
  '106100': `access-list ${rule} ${action} ${transport} ${ingress.replace('NOTSPACE', 'DATA')}/${from.ip}\\(${from.port}\\)${from.user} -> ${egress.replace('NOTSPACE', 'DATA')}/${to.ip}\\(${to.port}\\)${from.user} ${hits}%{CISCO_INTERVAL} ${hashes}`,
  '110002': `${reason} for ${transport} from ${ingress}:${from.address} to ${to.address}`,
  '302010':
    '{INT cisco.asa.connections.in_use:int|connection_count} in use, {INT cisco.asa.connections.most_used:int|connection_count_max} most used',
  '302013_302014_302015_302016': `${action}(?: ${direction})? ${transport} connection {INT cisco.asa.connection_id|connection_id} for ${ingress}:${from.address}${from.nat}${from.user} to ${egress}:${to.address}${to.nat}${to.user}(?: duration {TIME cisco.asa.duration|duration} bytes {INT network.bytes:int|bytes})?(?: ${reason})?(?: \\({DATA user.name|user}\\))?`,
  '302020_302021': `${action}(?: ${direction})? ${transport} connection for faddr ${to.ip}/{INT cisco.asa.icmp_seq:int|icmp_seq_num}${to.user} gaddr {IP source.nat.ip|src_xlated_ip}/{INT cisco.asa.icmp_type:int|icmp_code_xlated} laddr ${from.ip}/%{INT}(?: \\({DATA source.user.name|user}\\))?`,
  '304001': `${from.ip}${from.user} Accessed URL ${to.ip}:{GREEDYDATA url.original|dst_url}`,
  '305011': `${action} %{CISCO_XLATE_TYPE} ${transport} translation from ${ingress}:${from.ip}(?:/${from.port})?${from.user} to ${egress}:${to.address}`,
  '313001_313004_313008': `${action} ${transport} ${icmp.replaceAll(/(type|code) /g, '$1=')} from ${from.ip} ${onInterface}(?: to ${to.ip})?`,
  '321001':
    "Resource '{DATA cisco.asa.resource.name|resource_name}' limit of {POSINT cisco.asa.resource.limit:int|resource_limit} reached for system",
  '402117': `${security}: Received a non-IPSec packet \\(protocol=\\s?{WORD cisco.asa.network.transport|orig_protocol}\\) from ${from.ip} to ${to.ip}\\.?`,
  '402119': `${security}: Received an {WORD cisco.asa.ipsec.protocol|orig_protocol} packet ${ipsec(', sequence number=\\s?{DATA cisco.asa.ipsec.seq_num|seq_num}')} from ${from.ip} \\(user=\\s?{DATA source.user.name|user}\\) to ${to.ip} that failed anti-replay checking\\.?`,
  '419001': `${action} ${transport} packet from ${ingress}:${from.address} to ${egress}:${to.address}, reason: {GREEDYDATA event.reason|reason}`,
  '419002': `${reason} from ${ingress}:${from.address} to ${egress}:${to.address} with different initial sequence number`,
  '500004': `${reason} for protocol=${transport}, from ${from.address} to ${to.address}`,
  '602303_602304': `${security}: An ${direction} {DATA cisco.asa.ipsec.tunnel_type|tunnel_type} SA ${ipsec('')} between ${from.ip} and ${to.ip} \\(user=\\s?{DATA source.user.name|user}\\) has been ${action}`,
  '710001_710002_710003_710005_710006': `${transport} (?:request|access) ${action} from ${from.address} to ${egress}:${to.address}`,
  '733100': `\\[\\s*{DATA cisco.asa.burst.object|drop_type}\\s*\\] drop {DATA cisco.asa.burst.id|drop_rate_id} exceeded. Current burst rate ${rate('current_rate', 'drop_rate_current_burst')} {INT cisco.asa.burst.configured_rate:int|drop_rate_max_burst}; Current average rate ${rate('avg_rate', 'drop_rate_current_avg')} {INT cisco.asa.burst.configured_avg_rate:int|drop_rate_max_avg}; Cumulative total count is {INT cisco.asa.burst.cumulative_count:int|drop_total_count}`,
}

export const firewallPatterns: Readonly<Record<string, string>> = {
  CISCOTIMESTAMP: '%{MONTH} +%{MONTHDAY}(?: %{YEAR})? %{TIME}',
  CISCOTAG: '[A-Z\\d]+-%{INT}-\\w+',
  CISCO_TAGGED_SYSLOG:
    '^<{POSINT log.syslog.priority:int|syslog_pri}>%{CISCOTIMESTAMP:timestamp}(?: {SYSLOGHOST host.hostname|sysloghost})? ?: %{CISCOPERCENT}{CISCOTAG cisco.asa.tag|ciscotag}:',
  CISCOPERCENT: '%',
  CISCO_ACTION: 'Built|Teardown|Deny|Denied|denied by ACL|denied|requested|permitted|discarded|est-allowed|Dropping|created|deleted',
  CISCO_REASON:
    'Duplicate TCP SYN|Failed to locate egress interface|Invalid transport field|No matching connection|DNS (?:Response|Query)|(?:%{WORD}\\s*)*',
  CISCO_DIRECTION: '[IiOo](?:n|ut)bound',
  CISCO_INTERVAL: 'first hit|%{INT}-second interval',
  CISCO_XLATE_TYPE: 'static|dynamic',
  ...Object.fromEntries(Object.entries(cisco).map(([numbers, text]) => [`CISCOFW${numbers}`, text])),

  IPTABLES_TCP_FLAGS: '(?:(?:CWR|ECE|URG|ACK|PSH|RST|SYN|FIN) )*',
  IPTABLES_TCP_PART:
    '(?:SEQ={INT iptables.tcp.seq:int|nf_seq}\\s+)?(?:ACK={INT iptables.tcp.ack:int|nf_ack}\\s+)?WINDOW={INT iptables.tcp.window:int|nf_window}\\s+RES=0x{BASE16NUM iptables.tcp_reserved_bits|nf_res}\\s+{IPTABLES_TCP_FLAGS iptables.tcp.flags|nf_tcp_flags}',
  IPTABLES4_FRAG: '(?:(?<= )(?:CE|DF|MF))*',
  IPTABLES4_PART:
    'SRC={IPV4 source.ip|nf_src_ip}\\s+DST={IPV4 destination.ip|nf_dst_ip}\\s+LEN=(?:{INT iptables.length:int|nf_len})?\\s+TOS=(?:0x{BASE16NUM iptables.tos|nf_tos}|0)?\\s+PREC=(?:0x{BASE16NUM iptables.precedence_bits|nf_prec})?\\s+TTL=(?:{INT iptables.ttl:int|nf_ttl})?\\s+ID=(?:{INT iptables.id|nf_id})?\\s+(?:{IPTABLES4_FRAG iptables.fragment_flags|nf_frag})?(?:\\s+FRAG: {INT iptables.fragment_offset:int|nf_frag_offset})?',
  IPTABLES6_PART:
    'SRC={IPV6 source.ip|nf_src_ip}\\s+DST={IPV6 destination.ip|nf_dst_ip}\\s+LEN=(?:{INT iptables.length:int|nf_len})?\\s+TC=(?:0x{BASE16NUM iptables.tos|nf_tos}|0)?\\s+HOPLIMIT=(?:{INT iptables.ttl:int|nf_ttl})?\\s+FLOWLBL=(?:{INT iptables.flow_label|nf_flow_label})?',
  IPTABLES:
    'IN=(?:{NOTSPACE observer.ingress.interface.name|nf_in_interface})?\\s+OUT=(?:{NOTSPACE observer.egress.interface.name|nf_out_interface})?\\s+(?:MAC=(?:{COMMONMAC destination.mac|nf_dst_mac})?(?::{COMMONMAC source.mac|nf_src_mac})?(?::[A-Fa-f\\d]{2}){0,2}\\s+)?(?:%{IPTABLES4_PART}|%{IPTABLES6_PART}).*?PROTO=(?:{WORD network.transport|nf_protocol})?\\s+SPT=(?:{INT source.port:int|nf_src_port})?\\s+DPT=(?:{INT destination.port:int|nf_dst_port})?\\s+(?:%{IPTABLES_TCP_PART})?',
  SHOREWALL:
    '%{SYSLOGTIMESTAMP:timestamp} {WORD observer.hostname|nf_host} .*Shorewall:(?:{WORD shorewall.firewall.type|nf_action1})?:(?:{WORD shorewall.firewall.action|nf_action2})?.*%{IPTABLES}',
}

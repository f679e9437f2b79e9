/** Patterns for the logs of particular programs. */
import { withFields } from './both-schemas.ts'
import { firewallPatterns } from './firewalls.ts'

const logOf = {
  exim: {
    EXIM_MSGID: '[\\dA-Za-z]{6}-[\\dA-Za-z]{6}-[\\dA-Za-z]{2}',
    EXIM_DATE: '%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{TIME}',
    EXIM_PID: '\\[{POSINT process.pid:int|pid}\\]',
  },
  maven: { MAVEN_VERSION: '(?:\\d+\\.){0,2}(?:\\*|\\d+)(?:[.-](?:RELEASE|SNAPSHOT))?' },
  mcollective: { MCOLLECTIVEAUDIT: '%{TIMESTAMP_ISO8601:timestamp}:' },
  redis: {
    REDISTIMESTAMP: '%{MONTHDAY} %{MONTH} %{TIME}',
    REDISLOG: '\\[{POSINT process.pid:int|pid}\\] %{REDISTIMESTAMP:timestamp} \\*',
    REDISMONLOG:
      '%{NUMBER:timestamp} \\[{INT redis.database.id|database} {IP client.ip|client}:{POSINT client.port:int|port}\\] "{WORD redis.command.name|command}"\\s?{GREEDYDATA redis.command.args|params}',
  },
  mongodb: {
    MONGO_WORDDASH: '\\b[\\w-]+\\b',
    MONGO_LOG: '%{SYSLOGTIMESTAMP:timestamp} \\[{WORD mongodb.component|component}\\] %{GREEDYDATA:message}',
    MONGO3_SEVERITY: '\\w',
    MONGO3_COMPONENT: '%{WORD}',
    MONGO3_LOG:
      '%{TIMESTAMP_ISO8601:timestamp} {MONGO3_SEVERITY log.level|severity} {?MONGO3_COMPONENT mongodb.component|component}\\s*(?:\\[{DATA mongodb.context|context}\\])? %{GREEDYDATA:message}',
  },
  postgresql: {
    POSTGRESQL:
      '%{DATESTAMP:timestamp} {TZ event.timezone|timezone} {DATA user.name|user_id} {GREEDYDATA postgresql.log.connection_id|connection_id} {POSINT process.pid:int|pid}',
  },
  ruby: {
    RUBY_LOGLEVEL: 'DEBUG|INFO|WARN|ERROR|FATAL',
    RUBY_LOGGER:
      '[DIWEF], \\[%{TIMESTAMP_ISO8601:timestamp} #{POSINT process.pid:int|pid}\\] *{RUBY_LOGLEVEL log.level|loglevel} -- +{DATA process.name|progname}: %{GREEDYDATA:message}',
  },
  squid: {
    SQUID3_STATUS: '(?:{POSINT http.response.status_code:int|status_code}|0+)',
    SQUID3:
      '%{NUMBER:timestamp}\\s+{NUMBER squid.request.duration:int|duration}\\s{IP source.ip|client_address}\\s{WORD event.action|cache_result}/%{SQUID3_STATUS}\\s{INT http.response.bytes:int|bytes}\\s{WORD http.request.method|request_method}\\s{NOTSPACE url.original|url}\\s{?NOTSPACE user.name|user}\\s{WORD squid.hierarchy_code|hierarchy_code}/{?IPORHOST destination.address|server}\\s{~NOTSPACE http.response.mime_type|content_type}',
  },
  bind: {
    BIND9_TIMESTAMP: '%{MONTHDAY}-%{MONTH}-%{YEAR} %{TIME}',
    BIND9_DNSTYPE: '[A-Z][A-Z\\d]*',
    BIND9_QUERYLOG: '%{BIND9}',
    // The field of the category is below `bing` in Logstash, too.
    BIND9:
      '%{BIND9_TIMESTAMP:timestamp} {WORD bing.log.category|category}: {LOGLEVEL log.level|loglevel}: client(?: @0x[0-9A-Fa-f]+)? {IP client.ip|clientip}#{POSINT client.port:int|clientport} \\({GREEDYDATA bind.log.question.name|query}\\): query: {GREEDYDATA dns.question.name|query} {WORD dns.question.class|class} {BIND9_DNSTYPE dns.question.type|querytype}(?: {DATA bind.log.question.flags|flags})? \\({IP server.ip|dns}\\)',
  },
  tomcat: {
    TOMCATLEGACY_LOG:
      '%{TOMCAT50_DATESTAMP:timestamp} \\| {LOGLEVEL log.level|level} \\| {JAVACLASS java.log.origin.class.name|class} - {JAVALOGMESSAGE message|logmessage}',
  },
  haproxy: {
    HAPROXYTIME: '%{HOUR}:%{MINUTE}(?::%{SECOND})(?!\\d)',
    HAPROXYDATE: '%{MONTHDAY}/%{MONTH}/%{YEAR}:%{HAPROXYTIME}.%{INT}',
    HAPROXYCAPTUREDREQUESTHEADERS: '{DATA haproxy.http.request.captured_headers|captured_request_headers}',
    HAPROXYCAPTUREDRESPONSEHEADERS: '{DATA haproxy.http.response.captured_headers|captured_response_headers}',
    HAPROXYURI:
      '(?:{URIPROTO url.scheme|http_proto}://)?(?:{USER url.username|http_user}(?::[^@]*)?@)?(?:{IPORHOST url.domain|http_host}(?::{POSINT url.port:int|http_port})?)?(?:{URIPATH url.path|http_path}(?:\\?{URIQUERY url.query|http_query})?)?',
    HAPROXYHTTPREQUESTLINE:
      '(?:<BADREQ>|{WORD http.request.method|http_verb} {HAPROXYURI url.original|http_request}(?: HTTP/{NUMBER http.version|http_version})?)',
    HAPROXYBEGIN:
      '{IP source.address|client_ip}:{INT source.port:int|client_port} \\[{HAPROXYDATE haproxy.request_date|accept_date}\\] {NOTSPACE haproxy.frontend_name|frontend_name} {NOTSPACE haproxy.backend_name|backend_name}/(?:<NOSRV>|{NOTSPACE haproxy.server_name|server_name})',
    HAPROXYCONNECTIONS:
      '{NOTSPACE haproxy.termination_state|termination_state} {INT haproxy.connections.active:int|actconn}/{INT haproxy.connections.frontend:int|feconn}/{INT haproxy.connections.backend:int|beconn}/{INT haproxy.connections.server:int|srvconn}/{INT haproxy.connections.retries:int|retries} {INT haproxy.server_queue:int|srv_queue}/{INT haproxy.backend_queue:int|backend_queue}',
    // A time of −1 ms: the request did not come so far.
    HAPROXYHTTPBASE:
      '%{HAPROXYBEGIN} (?:-1|{INT haproxy.http.request.time_wait_ms:int|time_request})/(?:-1|{INT haproxy.total_waiting_time_ms:int|time_queue})/(?:-1|{INT haproxy.connection_wait_time_ms:int|time_backend_connect})/(?:-1|{INT haproxy.http.request.time_wait_without_data_ms:int|time_backend_response})/{NOTSPACE haproxy.total_time_ms|time_duration} {INT http.response.status_code:int|http_status_code} {INT source.bytes:int|bytes_read} {~DATA haproxy.http.request.captured_cookie|captured_request_cookie} {~DATA haproxy.http.response.captured_cookie|captured_response_cookie} %{HAPROXYCONNECTIONS}(?: \\{%{HAPROXYCAPTUREDREQUESTHEADERS}\\}(?: \\{%{HAPROXYCAPTUREDRESPONSEHEADERS}\\})?)?(?: "%{HAPROXYHTTPREQUESTLINE}"?)?',
    HAPROXYHEAD:
      '(?:{SYSLOGTIMESTAMP timestamp|syslog_timestamp}|{TIMESTAMP_ISO8601 timestamp|timestamp8601}) {IPORHOST host.hostname|syslog_server} %{SYSLOGPROG}:',
    HAPROXYHTTP: '%{HAPROXYHEAD} %{HAPROXYHTTPBASE}',
    HAPROXYTCP:
      '%{HAPROXYHEAD} %{HAPROXYBEGIN} (?:-1|{INT haproxy.total_waiting_time_ms:int|time_queue})/(?:-1|{INT haproxy.connection_wait_time_ms:int|time_backend_connect})/{NOTSPACE haproxy.total_time_ms|time_duration} {INT source.bytes:int|bytes_read} %{HAPROXYCONNECTIONS}',
  },
  aws: {
    S3_REQUEST_LINE: '{WORD http.request.method|verb} {NOTSPACE url.original|request}(?: HTTP/{NUMBER http.version|httpversion})?',
    S3_ACCESS_LOG: [
      '{WORD aws.s3access.bucket_owner|owner}',
      '{NOTSPACE aws.s3access.bucket|bucket}',
      '\\[%{HTTPDATE:timestamp}\\]',
      '{?IP client.ip|clientip}',
      '{~NOTSPACE client.user.id|requester}',
      '{NOTSPACE aws.s3access.request_id|request_id}',
      '{NOTSPACE aws.s3access.operation|operation}',
      '{~NOTSPACE aws.s3access.key|key}',
      '(?:-|"{S3_REQUEST_LINE aws.s3access.request_uri|request_line}")',
      '{?INT http.response.status_code:int|response:int}',
      '{?NOTSPACE aws.s3access.error_code|error_code}',
      '{?INT aws.s3access.bytes_sent:int|bytes:int}',
      '{?INT aws.s3access.object_size:int|object_size:int}',
      '{?INT aws.s3access.total_time:int|request_time_ms:int}',
      '{?INT aws.s3access.turn_around_time:int|turnaround_time_ms:int}',
      '"{~DATA http.request.referrer|referrer}"',
      '"{~DATA user_agent.original|agent}"',
      '{?NOTSPACE aws.s3access.version_id|version_id}',
    ].join(' '),
    ELB_URIHOST: '{IPORHOST url.domain|urihost}(?::{POSINT url.port:int|port:int})?',
    ELB_URIPATHPARAM: '{URIPATH url.path|path}(?:\\?{URIQUERY url.query|params})?',
    ELB_URI: '{URIPROTO url.scheme|proto}://(?:{USER url.username|username}(?::[^@]*)?@)?(?:%{ELB_URIHOST})?(?:%{ELB_URIPATHPARAM})?',
    ELB_REQUEST_LINE: '{WORD http.request.method|verb} {ELB_URI url.original|request}(?: HTTP/{NUMBER http.version|httpversion})?',
    ELB_ACCESS_LOG: [
      '%{TIMESTAMP_ISO8601:timestamp}',
      '{NOTSPACE aws.elb.name|elb}',
      '{IP source.ip|clientip}:{INT source.port:int|clientport:int}',
      '(?:-|{IP aws.elb.backend.ip|backendip}:{INT aws.elb.backend.port:int|backendport:int})',
      '(?:-1|{NUMBER aws.elb.request_processing_time.sec:float|request_processing_time:float})',
      '(?:-1|{NUMBER aws.elb.backend_processing_time.sec:float|backend_processing_time:float})',
      '(?:-1|{NUMBER aws.elb.response_processing_time.sec:float|response_processing_time:float})',
      '{INT http.response.status_code:int|response:int}',
      '{?INT aws.elb.backend.http.response.status_code:int|backend_response:int}',
      '{INT http.request.body.bytes:int|received_bytes:int}',
      '{INT http.response.body.bytes:int|bytes:int}',
      '"%{ELB_REQUEST_LINE}"(?: "{?DATA user_agent.original|agent}" {?NOTSPACE tls.cipher|ssl_cipher} {?NOTSPACE aws.elb.ssl_protocol|ssl_protocol})?',
    ].join(' '),
  },
  cloudfront: {
    CLOUDFRONT_ACCESS_LOG:
      [
        '(?<timestamp>%{YEAR}-%{MONTHNUM}-%{MONTHDAY}\\t%{TIME})',
        '{WORD aws.cloudfront.x_edge_location|x_edge_location}',
        '{?INT destination.bytes:int|sc_bytes:int}',
        '{IPORHOST source.ip|clientip}',
        '{WORD http.request.method|cs_method}',
        '{HOSTNAME url.domain|cs_host}',
        '{NOTSPACE url.path|cs_uri_stem}',
        '(?:000|{INT http.response.status_code:int|sc_status:int})',
        '{~DATA http.request.referrer|referrer}',
        '{DATA user_agent.original|agent}',
        '{~DATA url.query|cs_uri_query}',
        '{~DATA aws.cloudfront.http.request.cookie|cookies}',
        '{WORD aws.cloudfront.x_edge_result_type|x_edge_result_type}',
        '{NOTSPACE aws.cloudfront.x_edge_request_id|x_edge_request_id}',
        '{HOSTNAME aws.cloudfront.http.request.host|x_host_header}',
        '{URIPROTO network.protocol|cs_protocol}',
        '{?INT source.bytes:int|cs_bytes:int}',
        '{NUMBER aws.cloudfront.time_taken:float|time_taken:float}',
        '{~DATA network.forwarded_ip|x_forwarded_for}',
        '{~DATA aws.cloudfront.ssl_protocol|ssl_protocol}',
        '{~DATA tls.cipher|ssl_cipher}',
        '{WORD aws.cloudfront.x_edge_response_result_type|x_edge_response_result_type}',
      ].join('\\t') + '(?=\\s|$)',
  },
  junos: {
    RT_FLOW_EVENT: 'RT_FLOW_SESSION_(?:CREATE|CLOSE|DENY)',
    RT_FLOW_ENDS:
      '{IP source.ip|src-ip}/{INT source.port:int|src-port}->{IP destination.ip|dst-ip}/{INT destination.port:int|dst-port} {DATA juniper.srx.service_name|service}',
    RT_FLOW_ROUTE: '{DATA rule.name|policy-name} {DATA observer.ingress.zone|from-zone} {DATA observer.egress.zone|to-zone}',
    RT_FLOW_SESSION:
      '%{RT_FLOW_ENDS} {IP source.nat.ip|nat-src-ip}/{INT source.nat.port:int|nat-src-port}->{IP destination.nat.ip|nat-dst-ip}/{INT destination.nat.port:int|nat-dst-port} {!DATA juniper.srx.src_nat_rule_name|src-nat-rule-name} {!DATA juniper.srx.dst_nat_rule_name|dst-nat-rule-name} {INT network.iana_number|protocol-id} %{RT_FLOW_ROUTE} {INT juniper.srx.session_id|session-id}',
    RT_FLOW1:
      '{RT_FLOW_EVENT juniper.srx.tag|event}: {GREEDYDATA juniper.srx.reason|close-reason}: %{RT_FLOW_SESSION} \\d+\\({INT source.bytes:int|sent}\\) \\d+\\({INT destination.bytes:int|received}\\) {INT juniper.srx.elapsed_time:int|elapsed-time} .*',
    RT_FLOW2: '{RT_FLOW_EVENT juniper.srx.tag|event}: session created %{RT_FLOW_SESSION} .*',
    RT_FLOW3:
      '{RT_FLOW_EVENT juniper.srx.tag|event}: session denied %{RT_FLOW_ENDS} {INT network.iana_number|protocol-id}\\(\\d\\) %{RT_FLOW_ROUTE} .*',
  },
  rails: {
    RUUID: '\\h{32}',
    RCONTROLLER: '{RCLASS rails.controller.class|controller}#{RACTION rails.controller.action|action}',
    RCLASS: '[^#]+',
    RACTION: '\\w+',
    RAILSTIMESTAMP: '%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{HOUR}:%{MINUTE}:%{SECOND} %{ISO8601_TIMEZONE}',
    RAILS3HEAD:
      'Started {WORD http.request.method|verb} "{URIPATHPARAM url.original|request}" for {IPORHOST source.address|clientip} at %{RAILSTIMESTAMP:timestamp}',
    RPROCESSING:
      '\\W*Processing by %{RCONTROLLER} as {NOTSPACE rails.request.format|format}(?:\\W*Parameters: \\{{DATA rails.request.params|params}\\}\\W*)?',
    RAILS3PROFILE:
      '(?:\\((?:Views: {NUMBER rails.request.duration.view:float|viewms}ms \\| )?ActiveRecord: {NUMBER rails.request.duration.active_record:float|activerecordms}ms)?',
    RAILS3FOOT:
      'Completed {POSINT http.response.status_code:int|response}%{DATA} in {NUMBER rails.request.duration.total:float|totalms}ms %{RAILS3PROFILE}%{GREEDYDATA}',
    RAILSLINES: '(?:%{DATA}\\n)*',
    RAILS3: '%{RAILS3HEAD}(?:%{RPROCESSING})?{RAILSLINES rails.request.explain.original|context}(?:%{RAILS3FOOT})?',
  },
}

/** Lines of the form `TYPE: host;service;…`: the names of the fields for each type. */
const nagiosLines: Readonly<Record<string, string>> = {
  'CURRENT SERVICE STATE': 'host service state kind attempt message',
  'CURRENT HOST STATE': 'host state kind attempt message',
  'SERVICE NOTIFICATION': 'user host service state command message',
  'HOST NOTIFICATION': 'user host state command message',
  'SERVICE ALERT': 'host service state kind attempt message',
  'HOST ALERT': 'host state kind attempt message',
  'SERVICE FLAPPING ALERT': 'host service state message',
  'HOST FLAPPING ALERT': 'host state message',
  'SERVICE DOWNTIME ALERT': 'host service state comment',
  'HOST DOWNTIME ALERT': 'host state comment',
  'PASSIVE SERVICE CHECK': 'host service state comment',
  'PASSIVE HOST CHECK': 'host state comment',
  'SERVICE EVENT HANDLER': 'host service state kind handler',
  'HOST EVENT HANDLER': 'host state kind handler',
  'TIMEPERIOD TRANSITION': 'service from to',
}
const nagiosFields: Readonly<Record<string, string>> = {
  host: '{DATA host.hostname|nagios_hostname}',
  service: '{DATA service.name|nagios_service}',
  state: '{DATA service.state|nagios_state}',
  kind: '{DATA nagios.log.state_type|nagios_statelevel}',
  attempt: '{INT nagios.log.attempt:int|nagios_attempt}',
  message: '{GREEDYDATA message|nagios_message}',
  user: '{DATA user.name|nagios_notifyname}',
  command: '{DATA nagios.log.notification_command|nagios_contact}',
  comment: '{GREEDYDATA nagios.log.comment|nagios_comment}',
  handler: '{DATA nagios.log.event_handler_name|nagios_event_handler_name}',
  from: '{NUMBER nagios.log.period_from:int|nagios_unknown1}',
  to: '{NUMBER nagios.log.period_to:int|nagios_unknown2}',
}
const nagios = Object.fromEntries(
  Object.entries(nagiosLines).flatMap(([type, names]) => {
    const name = type.replaceAll(' ', '_')
    const fields = names.split(' ').map((each) => nagiosFields[each])
    return [
      [`NAGIOS_TYPE_${name}`, type],
      [`NAGIOS_${name}`, `{NAGIOS_TYPE_${name} nagios.log.type|nagios_type}: ${fields.join(';')}`],
    ]
  }),
)
const nagiosNames = Object.keys(nagiosLines).map((type) => `%{NAGIOS_${type.replaceAll(' ', '_')}}`)

const all: Readonly<Record<string, string>> = {
  ...Object.assign({}, ...Object.values(logOf)),
  ...nagios,
  ...firewallPatterns,
  NAGIOSTIME: '\\[{NUMBER timestamp|nagios_epoch}\\]',
  NAGIOS_WARNING: 'Warning:\\s*{GREEDYDATA message|nagios_message}',
  NAGIOSLOGLINE: `%{NAGIOSTIME} (?:%{NAGIOS_WARNING}|${nagiosNames.join('|')})`,
}

export const programPatterns = (ecs: boolean): Readonly<Record<string, string>> => ({
  ...withFields(all, ecs),
  TOMCATLOG: ecs ? '(?:%{CATALINA8_LOG}|%{CATALINA7_LOG}|%{TOMCATLEGACY_LOG})' : '%{TOMCATLEGACY_LOG}',
})

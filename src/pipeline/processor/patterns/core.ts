/**
 * Grok patterns under the names that Logstash has. `%{NAME}` refers to another pattern, and `%{NAME:field}` also stores its match. If the
 * Elastic Common Schema and the older names differ, there are two tables.
 */

const hex = '[0-9A-Fa-f]'
const octet = '(?:25[0-5]|2[0-4]\\d|[01]?\\d?\\d)'
const ipv4 = `${octet}(?:\\.${octet}){3}`
/** Up to eight groups, with one run of zeros left out. The last two may be an IPv4 address. */
const ipv6 = ((): string => {
  const group = `${hex}{1,4}`
  const whole = `(?:${group}:){7}${group}`
  const embedded = `(?:${group}:){6}${ipv4}`
  const shortened = Array.from({ length: 8 }, (_, index) => 7 - index).map((before) => {
    const head = before === 0 ? ':' : `(?:${group}:){${before}}`
    const left = 7 - before
    if (left === 0) return `${head}:`
    const tail = left > 1 ? `(?::${group}){0,${left - 2}}:${ipv4}|` : ''
    return `${head}(?:${tail}(?::${group}){1,${left}}|:)`
  })
  return `(?:${whole}|${embedded}|${shortened.join('|')})(?:%\\w+)?`
})()

const label = '[0-9A-Za-z][0-9A-Za-z-]{0,62}'
const either = (...words: readonly string[]): string =>
  words.map((word) => `[${word[0]}${word[0].toLowerCase()}]${word.slice(1)}`).join('|')

export const corePatterns: Readonly<Record<string, string>> = {
  USERNAME: '[\\w.-]+',
  USER: '%{USERNAME}',
  INT: '[+-]?\\d+',
  BASE10NUM: '(?<![\\d.+-])(?>[+-]?(?:\\d+(?:\\.\\d+)?|\\.\\d+))',
  NUMBER: '%{BASE10NUM}',
  BASE16NUM: `(?<!${hex})[+-]?(?:0x)?${hex}+`,
  BASE16FLOAT: `\\b(?<![0-9A-Fa-f.])[+-]?(?:0x)?(?:${hex}+(?:\\.${hex}*)?|\\.${hex}+)\\b`,
  POSINT: '\\b[1-9]\\d*\\b',
  NONNEGINT: '\\b\\d+\\b',
  WORD: '\\b\\w+\\b',
  NOTSPACE: '\\S+',
  SPACE: '\\s*',
  DATA: '.*?',
  GREEDYDATA: '.*',
  QUOTEDSTRING: `(?>(?<!\\\\)(?:${['"', "'", '`'].map((quote) => `${quote}(?>\\\\.|[^\\\\${quote}]+)*${quote}`).join('|')}))`,
  QS: '%{QUOTEDSTRING}',
  UUID: `${hex}{8}(?:-${hex}{4}){3}-${hex}{12}`,
  URN: "urn:[0-9A-Za-z][0-9A-Za-z-]{0,31}:(?:%[0-9A-Fa-f]{2}|[0-9A-Za-z()+,.:=@;$_!*'/?#-])+",

  CISCOMAC: `${hex}{4}(?:\\.${hex}{4}){2}`,
  WINDOWSMAC: `${hex}{2}(?:-${hex}{2}){5}`,
  COMMONMAC: `${hex}{2}(?::${hex}{2}){5}`,
  MAC: '(?:%{CISCOMAC}|%{WINDOWSMAC}|%{COMMONMAC})',
  IPV4: `(?<!\\d)${ipv4}(?!\\d)`,
  IPV6: ipv6,
  IP: '(?:%{IPV6}|%{IPV4})',
  HOSTNAME: `\\b${label}(?:\\.${label})*(?:\\.?|\\b)`,
  IPORHOST: '(?:%{IP}|%{HOSTNAME})',
  HOSTPORT: '%{IPORHOST}:%{POSINT}',
  EMAILADDRESS: '%{EMAILLOCALPART}@%{HOSTNAME}',

  UNIXPATH: '(?:/[\\w%!$@:.,+~-]*)+',
  WINPATH: '(?>[A-Za-z]+:|\\\\)(?:\\\\[^\\\\?*]*)+',
  PATH: '(?:%{UNIXPATH}|%{WINPATH})',
  TTY: '/dev/(?:pts|tty[pq]?)\\w*/?\\d+',
  URIPROTO: '[A-Za-z][A-Za-z0-9+.-]+',
  URIPATH: "(?:/[A-Za-z0-9$.+!*'(){},~:;=@#%&_-]*)+",
  URIQUERY: "[A-Za-z0-9$.+!*'|(){},~@#%&/=:;_?\\-\\[\\]<>]*",
  URIPARAM: '\\?%{URIQUERY}',
  URIPATHPARAM: '%{URIPATH}(?:%{URIPARAM})?',
  URI: '%{URIPROTO}://(?:%{USER}(?::[^@]*)?@)?(?:%{URIHOST})?(?:%{URIPATHPARAM})?',

  MONTH: `\\b(?:${either('January', 'Januar', 'Jan', 'February', 'Februar', 'Feb', 'March', 'März', 'Marz', 'Mar', 'Mär', 'Mrz', 'April', 'Apr', 'May', 'Mai', 'June', 'Juni', 'Jun', 'July', 'Juli', 'Jul', 'August', 'Aug', 'September', 'Sep', 'October', 'Oktober', 'Oct', 'Okt', 'November', 'Nov', 'December', 'Dezember', 'Dec', 'Dez')})\\b`,
  MONTHNUM: '(?:0?[1-9]|1[0-2])',
  MONTHNUM2: '(?:0[1-9]|1[0-2])',
  MONTHDAY: '(?:0[1-9]|[12]\\d|3[01]|[1-9])',
  DAY: '(?:Mon(?:day)?|Tue(?:sday)?|Wed(?:nesday)?|Thu(?:rsday)?|Fri(?:day)?|Sat(?:urday)?|Sun(?:day)?)',
  YEAR: '(?>\\d\\d){1,2}',
  HOUR: '(?:2[0-3]|[01]?\\d)',
  MINUTE: '[0-5]\\d',
  // 60 is a leap second.
  SECOND: '(?:[0-5]?\\d|60)(?:[:.,]\\d+)?',
  TIME: '%{HOUR}:%{MINUTE}:%{SECOND}(?!\\d)',
  DATE_US: '%{MONTHNUM}[/-]%{MONTHDAY}[/-]%{YEAR}',
  DATE_EU: '%{MONTHDAY}[./-]%{MONTHNUM}[./-]%{YEAR}',
  DATE: '(?:%{DATE_US}|%{DATE_EU})',
  DATESTAMP: '%{DATE}[- ]%{TIME}',
  TZ: '(?:[APMCE][SD]T|UTC)',
  ISO8601_TIMEZONE: '(?:Z|[+-]%{HOUR}:?%{MINUTE})',
  ISO8601_SECOND: '%{SECOND}',
  TIMESTAMP_ISO8601: '%{YEAR}-%{MONTHNUM}-%{MONTHDAY}[T ]%{HOUR}:?%{MINUTE}(?::?%{SECOND})?%{ISO8601_TIMEZONE}?',
  TIMESTAMP_CN: '%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{HOUR}:%{MINUTE}:%{SECOND}\\.\\d{3}',
  DATESTAMP_RFC822: '%{DAY} %{MONTH} %{MONTHDAY} %{YEAR} %{TIME} %{TZ}',
  DATESTAMP_RFC2822: '%{DAY}, %{MONTHDAY} %{MONTH} %{YEAR} %{TIME} %{ISO8601_TIMEZONE}',
  DATESTAMP_OTHER: '%{DAY} %{MONTH} %{MONTHDAY} %{TIME} %{TZ} %{YEAR}',
  DATESTAMP_EVENTLOG: '%{YEAR}%{MONTHNUM2}%{MONTHDAY}%{HOUR}%{MINUTE}%{SECOND}',
  HTTPDATE: '%{MONTHDAY}/%{MONTH}/%{YEAR}:%{TIME} %{INT}',
  LOGLEVEL: `(?:${[
    'alert',
    'trace',
    'debug',
    'notice',
    'information',
    'info',
    'inf',
    'warning',
    'warn',
    'war',
    'error',
    'err',
    'er',
    'critical',
    'crit',
    'cri',
    'fatal',
    'severe',
    'emergency',
    'emerg',
  ]
    .map((word) => `[${word[0]}${word[0].toUpperCase()}]${word.slice(1)}|${word.toUpperCase()}`)
    .join('|')})`,

  SYSLOGTIMESTAMP: '%{MONTH} +%{MONTHDAY} %{TIME}',
  PROG: '[!-Z\\\\^-~]+',
  SYSLOGHOST: '%{IPORHOST}',
  SYSLOG5424PRINTASCII: '[!-~]+',
  SYSLOG5424SD: '\\[%{DATA}\\]+',
  CRON_ACTION: '[A-Z ]+',

  JAVACLASS: '(?:[A-Za-z$_][\\w$]*\\.)*[A-Za-z$_][\\w$]*',
  JAVAFILE: '[\\w$. -]+',
  JAVAMETHOD: '(?:<(?:cl)?init>|[A-Za-z$_][\\w$]*)',
  JAVATHREAD: '[A-Z]{2}-Processor\\d+',
  JAVALOGMESSAGE: '.*',
  CATALINA7_DATESTAMP: '%{MONTH} %{MONTHDAY}, %{YEAR} %{HOUR}:%{MINUTE}:%{SECOND} (?:AM|PM)',
  CATALINA8_DATESTAMP: '%{MONTHDAY}-%{MONTH}-%{YEAR} %{HOUR}:%{MINUTE}:%{SECOND}',
  CATALINA_DATESTAMP: '(?:%{CATALINA8_DATESTAMP}|%{CATALINA7_DATESTAMP})',
  TOMCAT50_DATESTAMP: '%{YEAR}-%{MONTHNUM}-%{MONTHDAY} %{HOUR}:%{MINUTE}:%{SECOND}(?: %{ISO8601_TIMEZONE})?',
  TOMCAT_DATESTAMP: '(?:%{CATALINA_DATESTAMP}|%{TOMCAT50_DATESTAMP})',

  HTTPDUSER: '(?:%{EMAILADDRESS}|%{USER})',
  HTTPDERROR_DATE: '%{DAY} %{MONTH} %{MONTHDAY} %{TIME} %{YEAR}',
  HTTPD_COMBINEDLOG: '%{HTTPD_COMMONLOG} %{HTTPD_CLIENT}',
  HTTPD_ERRORLOG: '(?:%{HTTPD20_ERRORLOG}|%{HTTPD24_ERRORLOG})',
  COMMONAPACHELOG: '%{HTTPD_COMMONLOG}',
  COMBINEDAPACHELOG: '%{HTTPD_COMBINEDLOG}',
  SYSLOGLINE: '%{SYSLOGBASE2} %{GREEDYDATA:message}',
  SYSLOG5424LINE: '%{SYSLOG5424BASE} +%{GREEDYDATA:message}',
}

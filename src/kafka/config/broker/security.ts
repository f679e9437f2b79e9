/**
 * Keys of TLS, SASL, authorization, delegation tokens and stored passwords.
 */
import { bool, className, double, int, list, long, password, short, text } from '../definition.ts'
import { onlySaslMechanisms } from '../rules.ts'

const part = 'clients'
const tls = { part: 'tls' } as const
const jvm = { ignored: 'belongs to the JVM', update: 'per-broker' } as const
const recognised = { ignored: 'the type is recognised by the content: PEM, PKCS12, JKS or JCEKS', update: 'per-broker' } as const
const tlsLive = { ...tls, update: 'per-broker' } as const
const kerberos = { ignored: 'belongs to GSSAPI, which does not work yet', update: 'per-broker' } as const
const oauth = { part: 'sasl' } as const
const renewal = { ignored: 'a new token is requested when 80 % of the lifetime are over', update: 'per-broker' } as const
const retries = { ignored: 'the next login tries again' } as const
/** Java's names. The room `security` encrypts with these. */
const encoderCiphers = [
  'AES/CBC/PKCS5Padding',
  'AES/CFB/PKCS5Padding',
  'AES/OFB/PKCS5Padding',
  'AES/GCM/NoPadding',
  'DESede/CBC/PKCS5Padding',
  'DES/CBC/PKCS5Padding',
]
const encoderKeyFactories = ['1', '224', '256', '384', '512'].map((size) => `PBKDF2WithHmacSHA${size}`)
const handler = { refused: 'plug-in classes of the JVM cannot work here', part: 'sasl' } as const
const plugIn = { refused: 'plug-in classes of the JVM cannot work here', part } as const

const plainHandler = 'org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler'
const aclAuthorizer = 'kafka.security.authorizer.AclAuthorizer'

/** Settings of the authorizer. Apache's table of keys does not have them, so DescribeConfigs shows them only where they are set. */
export const authorizerConfigs = {
  'super.users': text('', 'Users who may do everything: User:NAME, separated by semicolons.', {
    part: 'authorizer',
    rule: {
      range: 'User:NAME;User:NAME...',
      refuse: (value) => {
        const wrong = String(value)
          .split(';')
          .find((user) => user.trim() !== '' && !/^\s*[^:\s][^:]*:./.test(user))
        return wrong === undefined ? undefined : `'${wrong.trim()}' does not have the form User:NAME`
      },
    },
  }),
  'allow.everyone.if.no.acl.found': bool(false, 'Whether everyone may use a resource that has no ACL.', { part: 'authorizer' }),
}

export const securityConfigs = {
  'authorizer.class.name': text('', 'Class that authorizes requests: empty, or kafka.security.authorizer.AclAuthorizer for ACLs.', {
    only: {
      ok: (value) => value === '' || value === aclAuthorizer,
      why: `with ZooKeeper, ACLs need ${aclAuthorizer}, and other classes of the JVM cannot work here`,
    },
    rule: { range: 'non-null string', refuse: () => undefined },
  }),
  'principal.builder.class': className(
    'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder',
    'Class that derives the principal from an authenticated connection.',
    { ...plugIn, update: 'per-broker' },
  ),
  'security.providers': text(null, 'Classes that provide security algorithms.', plugIn),
  'connections.max.reauth.ms': long(0, 'How long an authenticated connection may last before it has to authenticate again.', {
    part: 'sasl',
  }),

  'ssl.protocol': text('TLSv1.3', 'Version of TLS.', {
    ignored: 'ssl.enabled.protocols decides',
    update: 'per-broker',
  }),
  'ssl.enabled.protocols': list('TLSv1.2,TLSv1.3', 'Enabled versions of TLS.', tlsLive),
  'ssl.cipher.suites': list('', 'Ciphers of TLS.', tlsLive),
  'ssl.client.auth': text('none', 'Whether clients need a certificate.', { ...tlsLive, oneOf: ['required', 'requested', 'none'] }),
  'ssl.provider': text(null, 'Provider of TLS in the JVM.', jvm),
  'ssl.keystore.type': text('JKS', 'Type of the key store.', recognised),
  'ssl.keystore.location': text(null, 'File of the key store.', tlsLive),
  'ssl.keystore.password': password('Password of the key store.', tlsLive),
  'ssl.keystore.key': password('Private key in PEM.', tlsLive),
  'ssl.keystore.certificate.chain': password('Certificates in PEM.', tlsLive),
  'ssl.key.password': password('Password of the private key.', tlsLive),
  'ssl.truststore.type': text('JKS', 'Type of the trust store.', recognised),
  'ssl.truststore.location': text(null, 'File of the trust store.', tlsLive),
  'ssl.truststore.password': password('Password of the trust store.', tlsLive),
  'ssl.truststore.certificates': password('Trusted certificates in PEM.', tlsLive),
  'ssl.keymanager.algorithm': text('SunX509', 'Algorithm of the key manager of the JVM.', jvm),
  'ssl.trustmanager.algorithm': text('PKIX', 'Algorithm of the trust manager of the JVM.', jvm),
  'ssl.endpoint.identification.algorithm': text('https', 'How the name of a server is checked.', tlsLive),
  'ssl.secure.random.implementation': text(null, 'Random number generator of the JVM.', jvm),
  'ssl.engine.factory.class': className(null, 'Class that creates TLS engines.', {
    refused: 'plug-in classes of the JVM cannot work here',
    part: 'tls',
    update: 'per-broker',
  }),
  'ssl.principal.mapping.rules': text('DEFAULT', 'How the name in a certificate becomes the name of a user in ACLs.', tls),
  'ssl.allow.dn.changes': bool(false, 'Whether a new certificate may have another name while the broker runs.', tls),
  'ssl.allow.san.changes': bool(false, 'Whether a new certificate may have fewer addresses while the broker runs.', tls),

  'sasl.enabled.mechanisms': list('GSSAPI', 'Enabled SASL mechanisms: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER work.', {
    update: 'per-broker',
    only: onlySaslMechanisms,
    part: 'sasl',
  }),
  'sasl.mechanism.inter.broker.protocol': text('GSSAPI', 'Mechanism between brokers.', {
    update: 'per-broker',
    only: onlySaslMechanisms,
    part: 'sasl',
  }),
  'sasl.mechanism.controller.protocol': text('GSSAPI', 'Mechanism for a KRaft controller.', { ignored: 'belongs to KRaft' }),
  'sasl.jaas.config': password(
    'Login of a mechanism, as a JAAS entry. A broker reads it with a prefix: listener.name.LISTENER.MECHANISM.sasl.jaas.config.',
    { update: 'per-broker', part: 'sasl' },
  ),
  'sasl.server.callback.handler.class': className(null, 'Class that checks logins.', {
    part: 'sasl',
    only: {
      ok: (value) => value === null || /\.OAuthBearer(Unsecured)?ValidatorCallbackHandler$/.test(String(value)) || value === plainHandler,
      why: "only Apache's OAuthBearerValidatorCallbackHandler works, and its default for PLAIN; other classes of the JVM cannot",
    },
  }),
  'sasl.client.callback.handler.class': className(null, 'Class that answers challenges.', handler),
  'sasl.login.callback.handler.class': className(null, 'Class that supplies credentials.', {
    part: 'sasl',
    only: {
      ok: (value) => value === null || /\.OAuthBearer(Unsecured)?LoginCallbackHandler$/.test(String(value)),
      why: "only Apache's OAuthBearerLoginCallbackHandler works, other classes of the JVM cannot",
    },
  }),
  'sasl.login.class': className(null, 'Class that logs in.', handler),
  'sasl.server.max.receive.size': int(524288, 'Largest request of a client that has not logged in yet.', { part: 'sasl' }),
  'sasl.kerberos.service.name': text(null, 'Kerberos name of the service.', kerberos),
  'sasl.kerberos.kinit.cmd': text('/usr/bin/kinit', 'Command that renews tickets.', kerberos),
  'sasl.kerberos.ticket.renew.window.factor': double(0.8, "Share of a ticket's lifetime after which it is renewed.", kerberos),
  'sasl.kerberos.ticket.renew.jitter': double(0.05, 'Random share added to that.', kerberos),
  'sasl.kerberos.min.time.before.relogin': long(60000, 'Shortest time between two logins.', kerberos),
  'sasl.kerberos.principal.to.local.rules': list('DEFAULT', 'How a Kerberos name becomes a user name.', kerberos),
  'sasl.login.refresh.window.factor': double(0.8, "Share of a token's lifetime after which it is renewed.", renewal),
  'sasl.login.refresh.window.jitter': double(0.05, 'Random share added to that.', renewal),
  'sasl.login.refresh.min.period.seconds': short(60, 'Shortest time between two renewals.', renewal),
  'sasl.login.refresh.buffer.seconds': short(300, 'Time between the renewal and the end of a token.', renewal),
  'sasl.login.connect.timeout.ms': int(null, 'Timeout for connecting to the token service.', {
    ignored: 'sasl.login.read.timeout.ms includes it',
  }),
  'sasl.login.read.timeout.ms': int(null, 'Timeout for its response.', oauth),
  'sasl.login.retry.backoff.ms': long(100, 'First delay after a failed attempt.', retries),
  'sasl.login.retry.backoff.max.ms': long(10000, 'Longest delay after failed attempts.', retries),
  'sasl.oauthbearer.scope.claim.name': text('scope', 'Claim with the scope.', oauth),
  'sasl.oauthbearer.sub.claim.name': text('sub', 'Claim with the user.', oauth),
  'sasl.oauthbearer.token.endpoint.url': text(null, 'URL of the token service.', oauth),
  'sasl.oauthbearer.jwks.endpoint.url': text(null, 'URL of the keys that verify tokens.', oauth),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': long(3600000, 'How often those keys are read.', oauth),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': long(100, 'First delay after a failed attempt.', oauth),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': long(10000, 'Longest delay after failed attempts.', oauth),
  'sasl.oauthbearer.clock.skew.seconds': int(30, 'Accepted difference between clocks.', oauth),
  'sasl.oauthbearer.expected.audience': list(null, 'Required audience of a token.', oauth),
  'sasl.oauthbearer.expected.issuer': text(null, 'Required issuer of a token.', oauth),

  'delegation.token.secret.key': password(
    'Secret from which delegation tokens are made; the same on all brokers. Without it there are none.',
  ),
  'delegation.token.master.key': password('The same, with its old name.'),
  'delegation.token.max.lifetime.ms': long(604800000, 'Longest lifetime of a token.', { from: 1 }),
  'delegation.token.expiry.time.ms': long(86400000, 'Lifetime of a token without renewal.', { from: 1 }),
  'delegation.token.expiry.check.interval.ms': long(3600000, 'How often expired tokens are removed.', { from: 1 }),

  'password.encoder.secret': password('Secret that encrypts the passwords among the dynamic settings of this broker in ZooKeeper.'),
  'password.encoder.old.secret': password('The previous secret: what it encrypted is encrypted with the new one when the broker starts.'),
  'password.encoder.keyfactory.algorithm': text(null, 'Algorithm that derives a key from the secret; PBKDF2WithHmacSHA512 without it.', {
    only: {
      ok: (value) => value === null || encoderKeyFactories.includes(String(value)),
      why: `known are ${encoderKeyFactories.join(', ')}`,
    },
  }),
  'password.encoder.cipher.algorithm': text('AES/CBC/PKCS5Padding', 'Cipher of those passwords.', {
    only: { ok: (value) => encoderCiphers.includes(String(value)), why: `known are ${encoderCiphers.join(', ')}` },
  }),
  'password.encoder.key.length': int(128, 'Bits of that key.', { from: 8 }),
  'password.encoder.iterations': int(4096, 'Iterations of that algorithm.', { from: 1024 }),
}

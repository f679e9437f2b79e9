import { expect, test } from 'vitest'
import { brokerConfigs } from '../../src/kafka/config/broker-configs.ts'
import { parseProperties } from '../../src/text/properties.ts'
import { commentNotices, isFreeText, withoutTrailingComments } from '../../src/text/trailing-comments.ts'

const nothingExists = (): boolean => false
const read = (text: string, exists: (path: string) => boolean = nothingExists): string[][] =>
  parseProperties(withoutTrailingComments(text, exists).text).map(({ key, value }) => [key, value])

test.each([
  ['tickTime=2000   #heartbeat', 'tickTime', '2000'],
  ['clientPort=2181\t# client port', 'clientPort', '2181'],
  ['clientPort=2181   #客户端端口', 'clientPort', '2181'],
  ['clientPort=2181\u00a0\u3000# copied from a web page', 'clientPort', '2181'],
  ['dataLogDir=   # the same', 'dataLogDir', ''],
  ['  num.partitions : 3 # three', 'num.partitions', '3'],
  ['log.dirs=/a, \\\n  /b # two disks', 'log.dirs', '/a, /b'],
  ['dataDir=C:\\\\data\\\\ # folder', 'dataDir', 'C:\\data\\'],
  ['dataDir=/data#1', 'dataDir', '/data#1'],
  ['jute.maxbuffer=#1fffff', 'jute.maxbuffer', '#1fffff'],
  ['dataDir=/data \\#1', 'dataDir', '/data #1'],
  ['sasl.jaas.config=required password="a #b";', 'sasl.jaas.config', 'required password="a #b";'],
  [
    'listener.name.x.scram-sha-256.sasl.jaas.config=required password="a #b";',
    'listener.name.x.scram-sha-256.sasl.jaas.config',
    'required password="a #b";',
  ],
  ['ssl.keystore.password=a #b', 'ssl.keystore.password', 'a #b'],
  ['DigestAuthenticationProvider.superDigest=super #1:abc=', 'DigestAuthenticationProvider.superDigest', 'super #1:abc='],
  ['group.id=team #1', 'group.id', 'team #1'],
  ['broker.id=1 # unique', 'broker.id', '1'],
])('%j has the value %3$j', (text, key, value) => {
  expect(read(text)).toEqual([[key, value]])
})

test('a comment ends with its line, and the number and ends of all lines stay the same', () => {
  const { text, removed } = withoutTrailingComments('a=1 # see C:\\\r\nb=2\r\n# c=3 # d\r\ne=4 #\\u12', nothingExists)
  expect(text).toBe('a=1\r\nb=2\r\n# c=3 # d\r\ne=4')
  expect(removed).toEqual([
    { key: 'a', line: 1, comment: '# see C:\\' },
    { key: 'e', line: 4, comment: '#\\u12' },
  ])
})
test('a folder that exists under the literal name stays in use', () => {
  const text = 'log.dirs=/a,/b # second\nbroker.id=1 # first\n'
  expect(read(text, (path) => path === '/b # second')).toEqual([
    ['log.dirs', '/a,/b # second'],
    ['broker.id', '1'],
  ])
  expect(
    commentNotices(
      'f',
      withoutTrailingComments(text, (path) => path === '/b # second'),
    ),
  ).toEqual([
    'f:1: "# second" belongs to the value of log.dirs, because there is a file or folder of that name. Rename it to make this a comment',
    'f: a blank and # begin a comment behind the value of broker.id (line 2). Write \\# where # belongs to the value',
  ])
})
test('every password of a broker is free text, in which # begins no comment', () => {
  const passwords = Object.entries(brokerConfigs)
    .filter(([, { type }]) => type === 'password')
    .map(([key]) => key)
  expect(passwords.length).toBeGreaterThan(5)
  expect(passwords.filter((key) => !isFreeText(key))).toEqual([])
})

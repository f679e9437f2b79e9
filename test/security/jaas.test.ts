import { expect, test } from 'vitest'
import { parseLoginFile, parseLoginModules } from '../../src/security/jaas.ts'

test('a setting may have quotation marks, comments and any line ends', () => {
  const modules = parseLoginModules(
    'org.apache.kafka.common.security.plain.PlainLoginModule required\r\n  username="admin" // me\n  password="a;b\\"c=d//e" user_bob=\'x y\' n=1;',
  )
  expect(modules.map(({ className }) => className)).toEqual(['org.apache.kafka.common.security.plain.PlainLoginModule'])
  expect([...modules[0].options]).toEqual([
    ['username', 'admin'],
    ['password', 'a;b"c=d//e'],
    ['user_bob', 'x y'],
    ['n', '1'],
  ])
})

test('a file has sections with modules', () => {
  const sections = parseLoginFile(`/* logins */
KafkaServer {
  a.Plain required username="u";
  a.Scram required;
};
"external.KafkaServer" { a.Plain required; };`)
  expect([...sections].map(([name, modules]) => `${name} ${modules.map(({ className }) => className).join()}`)).toEqual([
    'KafkaServer a.Plain,a.Scram',
    'external.KafkaServer a.Plain',
  ])
})

test('an empty section counts as missing', () => {
  expect([...parseLoginFile('KafkaServer { a.Plain required; };\nClient{};').keys()]).toEqual(['KafkaServer'])
})

test('an error names the missing part, and contains no value', () => {
  for (const [text, words] of [
    ['a.Plain required password="hush"', 'the ; after the options of a.Plain is missing'],
    ['a.Plain password="hush";', 'required, requisite'],
    ['a.Plain required password "hush";', 'a = is missing'],
    ['a.Plain required password="hush;', 'quotation mark'],
    ['a.Plain required password=;', 'the value of password is missing'],
  ]) {
    expect(() => parseLoginModules(text)).toThrow(words)
    expect(() => parseLoginModules(text)).not.toThrow('hush')
  }
  expect(() => parseLoginFile('KafkaServer { a.Plain required; }')).toThrow('after the } of KafkaServer')
})

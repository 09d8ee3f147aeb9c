import { expect, test } from 'vitest'
import { commonName, issuerLabel, proposeName } from './names'

test('the common name is found in a subject with escapes', () => {
  expect(['CN=Acme\\, Inc.,O=Acme', 'SERIALNUMBER=1,CN=a', 'O=x\\,CN=not this', ''].map(commonName)).toEqual(['Acme, Inc.', 'a', '', ''])
})

test('issuers without a name can be told apart', () => {
  const all = [
    { issuer_name: 'main', subject: 'CN=Root', serial_number: '01:01:01:01' },
    { issuer_name: '', subject: 'CN=Web', serial_number: '02:02:02:02' },
    { issuer_name: '', subject: 'CN=Web', serial_number: '03:03:03:03' },
    { issuer_name: '', subject: 'CN=Root', serial_number: '04:04:04:04' },
    { issuer_name: '', subject: 'O=Acme', serial_number: '05:05:05:05' },
  ]
  expect(all.map((issuer) => issuerLabel(issuer, all))).toEqual(['main', 'Web (02:02:02)', 'Web (03:03:03)', 'Root', 'O=Acme'])
})

test('a proposed name is valid and free', () => {
  const names = ['Zürich Root CA (2030)', 'Root', 'Default', '根']
  expect(names.map((name) => proposeName(name, ['root', 'root-2', '']))).toEqual(['zurich-root-ca-2030', 'root-3', 'default-2', ''])
})

import { expect, test } from 'vitest'
import { isLoopback } from '../../../api/useAddress'
import { invitation } from './invitation'

const mira = { address: 'https://vault.example.com', namespace: '', mount: 'userpass', name: 'mira' }

test('the link and the commands name the namespace and the mount', () => {
  const text = invitation({ ...mira, namespace: 'a/b', mount: 'eu/staff' })
  expect(text).toContain('https://vault.example.com/ui/?with=userpass%40eu%2Fstaff&namespace=a%2Fb\n')
  expect(text).toContain(' -namespace=a/b vault.example.com &&')
  expect(text).toContain(' -path=eu/staff ')
})

test.each([
  ["o'neil $(id)", `username='o'\\''neil $(id)'`],
  ['@mira', `username='\\@mira'`],
])('the name %s stays text in the command', (name, argument) => {
  expect(invitation({ ...mira, name }).split(' -no-print ')[1]).toBe(argument)
})

test.each([
  ['https://127.0.0.1:8200', true],
  ['http://localhost:8200', true],
  ['http://[::1]:8200', true],
  ['https://127.example.com', false],
  ['https://localhost.example.com', false],
])('%s is a loopback address: %s', (address, want) => {
  expect(isLoopback(address)).toBe(want)
})

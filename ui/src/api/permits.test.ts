import { expect, test } from 'vitest'
import { isDestructive } from './permits'

// The types demand a permit for every destructive write (see answers.check.ts). These tests close the ways around the types.

const sources = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.{test,check}.ts', '!**/generated.ts'], { query: '?raw', import: 'default', eager: true })

/** The files that match, each once for every match. */
const matching = (pattern: RegExp) =>
  Object.entries(sources)
    .flatMap(([path, text]) => [...text.matchAll(pattern)].map(() => path.replace(/^\.\//, 'api/').replace(/^\.\.\//, '')))
    .sort()

test('only the dialog and the name check issue permits', () => {
  expect(matching(/\bas (Confirmed|Checked|never|any)\b|@ts-/g)).toEqual(['api/records.ts', 'kit/Confirm.tsx'])
})

test('only the client sends a DELETE', () => {
  expect(new Set(matching(/['"`]DELETE['"`]/g))).toEqual(new Set(['api/client.ts']))
  expect(matching(/\bfetch\(/g)).toEqual(['api/client.ts', 'pages/cluster/About.tsx', 'pages/oidc/authorize.ts'])
})

test('every write that the types do not check has been reviewed', () => {
  const unchecked = matching(/['"`](POST|PUT|PATCH)['"`]|\bperform\(/g).filter((path) => path !== 'api/client.ts')
  // Before you add a line, make sure that the request neither overwrites nor deletes. Otherwise use write, writeIn or writeFields.
  expect(unchecked).toEqual([
    ...Array(5).fill('pages/cluster/Ceremonies.tsx'), // they need key shares, or the nonce that came with new ones
    'pages/factors/MethodForm.tsx', // creates a method with a new ID
    'pages/recover/Choose.tsx', // loading a snapshot changes no live data
    'pages/recover/recovery.ts', // a dry run, unless the caller has a permit
    'pages/secrets/Unwrap.tsx',
    ...Array(2).fill('pages/secrets/kv.ts'), // guarded by check-and-set, or by saving.ts
    'pages/secrets/sendRequest.ts', // neither destructive nor stored
    ...Array(4).fill('pages/secrets/update.ts'), // replaces only the data that the user saw
    'pages/start/Init.tsx',
    'pages/start/Unseal.tsx',
    'pages/transit/Use.tsx',
  ])
})

test('a form edits a record only through useEdits', () => {
  // Before you add a file, make sure that it changes the record that it has just read, and sends nothing that a form has shown.
  expect([...new Set(matching(/\breread\(/g))]).toEqual([
    'api/records.ts',
    'kit/editedRecord.ts',
    'pages/database/NotAllowed.tsx',
    'pages/grant/grants.ts',
    'pages/identity/people/UserPage.tsx',
    'pages/identity/people/add.ts',
    'pages/identity/people/membership.ts',
    'pages/identity/people/remove.ts',
    'pages/pki/issuerEdits.ts',
  ])
})

test('generated requests that destroy data are recognized', () => {
  const paths = ['keys/{name}/trim', 'rotate-root/{name}', 'revoke', 'root/replace', 'entity/batch-delete', 'sign/{role}', 'undelete/{path}', 'code/{name}']
  expect(paths.filter(isDestructive)).toEqual(paths.slice(0, 5))
})

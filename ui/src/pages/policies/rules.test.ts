import { expect, test } from 'vitest'
import { addRule, removeRule, rules, setCapabilities, setPath } from './rules'

const text = `# who pays
path "secret/data/payments/*" { # all of them
  capabilities = [ "read",   "list" ] // for now
}

path "secret/data/\\"odd\\"" {
  allowed_parameters = { "a" = ["b"] }
  capabilities       = ["update"]
}
`
const rule = (of: string, i: number) => {
  const found = rules(of)?.[i]
  if (!found) throw new Error(`no rule ${i} in ${of}`)
  return found
}

test('a form shows paths and capabilities, and says where there is more', () => {
  expect(rules(text)?.map((r) => [r.path, r.capabilities, r.more])).toEqual([
    ['secret/data/payments/*', ['read', 'list'], false],
    ['secret/data/"odd"', ['update'], true],
  ])
  expect(rules('')).toEqual([])
  for (const other of ['{"path": {}}', 'path "a" {', 'path "a" "b" {}', 'name = "x"', 'path "a" { capabilities = <<E\n'])
    expect(rules(other), other).toBeUndefined()
})

test('a change leaves the rest of the text alone', () => {
  expect(setPath(text, rule(text, 0), 'a"b')).toBe(text.replace('"secret/data/payments/*"', '"a\\"b"'))
  expect(setCapabilities(text, rule(text, 0), ['deny'])).toBe(text.replace('[ "read",   "list" ]', '["deny"]'))
  expect(removeRule(text, rule(text, 0))).toBe(`# who pays\n${text.slice(text.indexOf('path "secret/data/\\"odd'))}`)
  expect(rules(setCapabilities('path "a" {}', rule('path "a" {}', 0), ['read']))?.[0]?.capabilities).toEqual(['read'])
  expect(rules(addRule(text, 'new'))?.map((r) => r.path)).toEqual(['secret/data/payments/*', 'secret/data/"odd"', 'new'])
})

test('a list filter survives edits in the form', () => {
  const filtered = 'path "a/*" {\n  list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"\n  capabilities = ["list"]\n}\n'
  expect(rule(filtered, 0)).toMatchObject({ path: 'a/*', capabilities: ['list'], more: true })
  expect(setCapabilities(filtered, rule(filtered, 0), ['scan'])).toBe(filtered.replace('["list"]', '["scan"]'))
  expect(setPath(filtered, rule(filtered, 0), 'b/*')).toBe(filtered.replace('a/*', 'b/*'))
})

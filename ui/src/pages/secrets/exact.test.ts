import { expect, test } from 'vitest'
import { Exact, parse, stringify } from '../../api/json'
import { asText, type Data, same } from './data'
import { dataOf, draftOf } from './draft'
import { changes, merge, patch, resolve } from './merge'
import { random } from './random.testing'

test('JSON comes back as it was', () => {
  for (const text of [
    '{"big":9007199254740993,"id":12345678901234567890,"a":1.0,"b":1e2,"c":-0,"d":0.1,"e":7}',
    '{"__proto__":{"__proto__":"x"},"a":"1"}',
    '{"k":"\\u0001123","\\u0001":"\\u0001\\u0001","q":"\\"1.0\\""}',
    '[1.10,null,true,"",[],{}]',
  ]) {
    expect(stringify(parse(text))).toBe(text)
  }
  expect(parse('[9007199254740993, 5]')).toEqual([new Exact('9007199254740993'), 5])
  expect(asText(parse('1.0'))).toBe('1.0')
  expect(() => parse('{"a":}')).toThrow()
})

const names = ['a', '__proto__', 'constructor', 'toString', '', ' ', 'ä', 'a.b', 'a/b', '"', '\\', '\u0001', 'key with spaces', '{{x}}']
const numbers = ['0', '-0', '1.0', '1e2', '1E+400', '9007199254740993', '-12345678901234567890.123456789', '0.1', '42']

function value(pick: (n: number) => number, depth: number): string {
  const some = () => Array.from({ length: pick(4) }, () => value(pick, depth - 1))
  switch (pick(depth > 0 ? 6 : 4)) {
    case 0:
      return numbers[pick(numbers.length)] ?? '0'
    case 1:
      return JSON.stringify(names[pick(names.length)])
    case 2:
      return ['true', 'false', 'null'][pick(3)] ?? 'null'
    case 3:
      return JSON.stringify('line\nline')
    case 4:
      return `[${some().join(',')}]`
  }
  return object(pick, depth - 1)
}

function object(pick: (n: number) => number, depth: number): string {
  const keys = new Set(Array.from({ length: 1 + pick(6) }, () => names[pick(names.length)] ?? ''))
  return `{${[...keys].map((k) => `${JSON.stringify(k)}:${value(pick, depth)}`).join(',')}}`
}

test('editing one key leaves all others as they were', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const pick = random(seed)
    const stored = parse(object(pick, 3)) as Data
    const before = Object.entries(stored).map(([k, v]) => [k, stringify(v)])
    const draft = draftOf(stored)
    const rows = [...draft.rows, { id: -1, key: 'note', value: 'new' }]
    const { data, problem } = dataOf({ ...draft, rows })
    expect(problem, `seed ${seed}`).toBeUndefined()
    const merged = resolve(stored, merge(stored, data ?? {}, stored))
    const sent = parse(stringify({ data: merged })) as { data: Data }
    const after = Object.entries(sent.data).map(([k, v]) => [k, stringify(v)])
    expect(after.sort(), `seed ${seed}`).toEqual([...before, ['note', '"new"']].sort())
  }
})

/** RFC 7396, as the server does it. */
function apply(target: unknown, part: unknown): unknown {
  if (!isObject(part)) return part
  const out = new Map(isObject(target) ? Object.entries(target) : [])
  for (const [key, value] of Object.entries(part)) {
    if (value === null) out.delete(key)
    else out.set(key, apply(out.get(key), value))
  }
  return Object.fromEntries(out)
}
const isObject = (v: unknown): v is Data => typeof v === 'object' && v !== null && !Array.isArray(v) && !(v instanceof Exact)

test('a patch makes one secret of another, and names only what changed', () => {
  let made = 0
  for (let seed = 1; seed <= 400; seed++) {
    const pick = random(seed)
    const from = parse(object(pick, 3)) as Data
    const to = parse(object(pick, 3)) as Data
    const part = patch(from, to)
    if (!part) continue
    made++
    const sent = parse(stringify(part))
    expect(same(apply(from, sent), to), `seed ${seed}`).toBe(true)
    expect(Object.keys(part).sort(), `seed ${seed}`).toEqual(changes(from, to).map((c) => c.key))
  }
  expect(made).toBeGreaterThan(100)
  expect(patch({ a: '1' }, { a: null })).toBeUndefined()
  expect(patch({ a: { b: '1', c: '2' }, d: '3' }, { a: { b: '1' }, d: '3' })).toEqual({ a: { c: null } })
})

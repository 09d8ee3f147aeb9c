import { expect, test } from 'vitest'
import { random } from '../pages/secrets/random.testing'
import { rebase, type Side, type Write } from './rebase'

function rebased(field: string, [base, mine, theirs]: unknown[], winner: Side = 'mine') {
  const { changes, conflicts } = rebase({ base: { [field]: base }, mine: { [field]: mine }, theirs: { [field]: theirs } }, winner)
  return { sent: changes[field], conflicts: conflicts.map((conflict) => conflict.key ?? conflict.field) }
}

// biome-ignore format: one case on each line
test.each<[string, unknown[], unknown]>([
  ['member_entity_ids', [['ada'], ['ada', 'bob'], []], ['bob']],
  ['member_entity_ids', [['ada'], [], ['ada', 'eve']], ['eve']],
  ['member_entity_ids', [['ada', 'bob'], ['ada'], ['bob']], []],
  ['policies', [undefined, ['mine'], ['theirs']], ['theirs', 'mine']],
  ['creation_statements', [['a', 'b'], ['b', 'a', 'a'], ['a', 'b']], ['b', 'a', 'a']],
  ['metadata', [{ a: '1', b: '1' }, { a: '2' }, { a: '1', b: '1', c: '3' }], { a: '2', c: '3' }],
  ['metadata', [{}, { constructor: '' }, { a: '1' }], { a: '1', constructor: '' }],
  ['ttl', ['1h', '1h', '2h'], undefined],
  ['ttl', ['1h', '2h', '2h'], undefined],
  ['ttl', ['1h', '24h', '1d'], undefined],
  ['ttl', ['1h', '2h', '1h'], '2h'],
  ['description', ['old', '', 'old'], ''],
  ['password', [undefined, 'new', undefined], 'new'],
])('%s %j sends %j', (field, versions, sent) => {
  expect(rebased(field, versions)).toEqual({ sent, conflicts: [] })
})

// biome-ignore format: one case on each line
test.each<[string, unknown[]]>([
  ['ttl', ['1h', '2h', '3h']],
  ['description', ['old', 'new', undefined]],
  ['creation_statements', [['a'], ['a', 'b'], ['c', 'a']]],
  ['bound_subject', ['1', '108234567890123456789', '108234567890123456111']],
  ['bound_claims', [{ team: 'a', repo: 'b' }, { team: 'a' }, { repo: 'b' }]],
  ['token_bound_cidrs', [['10.0.0.0/8', '::1/128'], ['10.0.0.0/8'], ['::1/128']]],
])('%s %j is a conflict', (field, versions) => {
  expect(rebased(field, versions, 'mine')).toEqual({ sent: versions[1], conflicts: [field] })
  expect(rebased(field, versions, 'theirs')).toEqual({ sent: undefined, conflicts: [field] })
})

test('a conflict in a map concerns only its key', () => {
  const versions = [{ a: '1' }, { a: '2', mine: '' }, { a: '3', theirs: '' }]
  expect(rebased('metadata', versions, 'mine')).toEqual({ sent: { a: '2', mine: '', theirs: '' }, conflicts: ['a'] })
  expect(rebased('metadata', versions, 'theirs')).toEqual({ sent: { a: '3', mine: '', theirs: '' }, conflicts: ['a'] })
})

test('an item that the user did not touch is as the other side left it', () => {
  const all = [...'abcdef']
  for (let seed = 1; seed <= 300; seed++) {
    const pick = random(seed)
    const some = () => all.filter(() => pick(2) === 1)
    const [base, mine, theirs] = [some(), some(), some()]

    const stored = (rebased('policies', [base, mine, theirs]).sent ?? theirs) as string[]
    const expected = all.filter((item) => (base.includes(item) === mine.includes(item) ? theirs : mine).includes(item))
    expect(stored.toSorted(), `seed ${seed}`).toEqual(expected)
  }
})

// biome-ignore format: one case on each line
test.each<[string, string[], string[], string[] | 'a conflict']>([
  ['arrived and is taken back', ['old'], ['admin', 'dev', 'old'], ['old']],
  ['did not arrive', ['old', 'admin'], ['old'], ['old', 'admin']],
  ['arrived, and someone removed a part', ['old', 'dev'], ['old', 'admin'], 'a conflict'],
  ['is taken back, and someone removed an old item', ['old'], [], 'a conflict'],
])('a write without a response %s', (_, mine, theirs, expected) => {
  const versions = { base: { policies: ['old'] }, mine: { policies: mine }, theirs: { policies: theirs } }
  const { changes, conflicts } = rebase(versions, 'mine', [{ changes: { policies: ['old', 'admin', 'dev'] }, replaced: { policies: ['old'] } }])
  expect(conflicts.length > 0 ? 'a conflict' : changes.policies).toEqual(expected)
})

test('repeating a write without a response keeps out a member whom someone else had removed', () => {
  const save = (mine: string[], stored: string[], unconfirmed: Write[] = []) =>
    rebase({ base: { ids: ['ann'] }, mine: { ids: mine }, theirs: { ids: stored } }, 'mine', unconfirmed)
  const first = save(['ann', 'bob'], [])
  expect(first.changes).toEqual({ ids: ['bob'] })

  for (const stored of [[], ['bob']]) {
    const { changes, conflicts } = save(['ann', 'bob', 'eve'], stored, [first])
    expect([changes, conflicts]).toEqual([{ ids: ['bob', 'eve'] }, []])
  }
  expect(save(['ann'], ['bob'], [first]).changes).toEqual({ ids: [] })
  expect(save(['ann', 'bob'], ['max'], [first]).conflicts).toMatchObject([{ mine: ['bob'], theirs: ['max'] }])
})

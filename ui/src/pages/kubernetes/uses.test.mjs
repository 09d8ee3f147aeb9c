import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { usesOf } from './uses'

const vectors = JSON.parse(readFileSync(new URL('../../../../internal/cli/commands/kv/testdata/uses.json', import.meta.url), 'utf8'))
const now = Date.parse(vectors.now)

test.each(vectors.cases)('as vault kv uses: $name', ({ resource, current = 'known', want }) => {
  const uses = usesOf([{ ...vectors.resource, ...resource }], { known: vectors.current, unknown: 'unknown', none: undefined }[current], now)
  expect(uses.map((use) => `${use.name} | ${use.status} | ${use.message}`)).toEqual(want)
})

test.each([
  [-5, '1 second'],
  [119, '119 seconds'],
  [120, '2 minutes'],
  [7199, '119 minutes'],
  [172_799, '47 hours'],
])('a change %i seconds ago', (seconds, want) => {
  const workloads = [{ kind: 'Deployment', name: 'web', state: 'behind', since: new Date(now - seconds * 1000).toISOString() }]
  expect(usesOf([{ ...vectors.resource, workloads }], vectors.current, now)[0].message).toContain(`the change ${want} ago`)
})

test('a workload has one row in each cluster, however many resources it uses', () => {
  const resource = { ...vectors.resource, workloads: [{ kind: 'Deployment', name: 'web', state: 'current' }] }
  const uses = usesOf([resource, { ...resource, name: 'other' }, { ...resource, cluster: 'west' }], vectors.current, now)
  expect(uses.map((use) => use.cluster)).toEqual(['local', 'west'])
})

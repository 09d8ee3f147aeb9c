import { expect, test } from 'vitest'
import { packShare, unpackShare } from './sharedData'

test.each([{ a: 'b' }, { data: { a: 'b' } }, { data: 'a', metadata: 'b' }, { data: { a: 'b' }, metadata: 'c', more: 'd' }])('%j arrives whole', (values) => {
  for (const v2 of [false, true]) expect(unpackShare(packShare(values, { v2 }))).toEqual(values)
})

import { expect, test } from 'vitest'
import { matchesWithTypo } from './match'

test.each(['unsael', 'unsel', 'unseall', 'unzeal', 'nuseal', 'onseal'])('forgives %s', (typed) => expect(matchesWithTypo('seal or unseal', typed)).toBe(true))

test.each(['usn', 'nusael', 'un.*al'])('rejects %s', (typed) => expect(matchesWithTypo('seal or unseal', typed)).toBe(false))

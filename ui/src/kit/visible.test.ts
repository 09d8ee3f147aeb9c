import { expect, test } from 'vitest'
import { awkwardNames } from '../pages/secrets/names.testing'
import { visible } from './visible'

test.each([
  ['on call/İpek é', 'on call/İpek é'],
  [' db  ', '␣db␣␣'],
  ['a / b', 'a␣/␣b'],
  ['a  b', 'a ␣b'],
  ['Delete db ?', 'Delete db␣?'],
  ['a\u00a0\u200b\u202e\n\u3164\u{e0041}', 'a<U+00A0><U+200B><U+202E><U+000A><U+3164><U+E0041>'],
])('%j is shown as %s', (name, shown) => {
  expect(visible(name)).toBe(shown)
})

test.each([
  ['junk/ in the snapshot', 'junk/ in the snapshot'],
  ['Saved to /var/backups.', 'Saved to /var/backups.'],
  ['Delete db ?', 'Delete db␣?'],
  ['db  saved.', 'db ␣saved.'],
  ['db\u200b saved.', 'db<U+200B> saved.'],
])('the sentence %j is shown as %s', (sentence, shown) => {
  expect(visible(sentence, 'sentence')).toBe(shown)
})

const names = awkwardNames(104, 2000)

test('different names stay different when a browser collapses spaces and hides characters', () => {
  const rendered = (text: string) =>
    text
      .replace(/\p{Default_Ignorable_Code_Point}|\p{Cc}/gu, '')
      .replace(/\s+/g, ' ')
      .trim()
  expect(new Set(names.map((name) => visible(name)).map(rendered)).size).toBe(names.length)
})

test('typing what is shown, with a space for each ␣, confirms a name', () => {
  for (const name of names) expect(visible(visible(name).replaceAll('␣', ' '))).toBe(visible(name))
})

import { expect, test } from 'vitest'
import { dataOf, draftOf, newRow, withPasted } from './draft'
import { decode, read } from './paste'

test('.env files as people write them', () => {
  const text =
    '\uFEFF# of the shop\r\nexport DB_USER=ada\r\nDB_PASS="p@ss \\"w\\" #1\\nx"  # secret\r\n\r\nEMPTY=\r\nURL=https://a.example/?b=c#d\r\nONE=\'$x y\'\r\nKEY="-----BEGIN\nabc\n-----END"'
  const want = { DB_USER: 'ada', DB_PASS: 'p@ss "w" #1\nx', EMPTY: '', URL: 'https://a.example/?b=c#d', ONE: '$x y', KEY: '-----BEGIN\nabc\n-----END' }
  expect(read(text).data).toEqual(want)
  expect(read(' {"a": 1, "b": "x"}').data).toEqual({ a: 1, b: 'x' })
  expect(() => read('A=1\nwhat is this\n')).toThrow('Line 2 is not in the form NAME=value.')
  expect(() => read(' \n')).toThrow('The file is empty')
  expect(() => read('[1]')).toThrow('JSON object')
})

test('backslashes stay, and ambiguous lines are reported', () => {
  const text = String.raw`A="x7\Kq9"
B="CORP\tom"
C=CORP\nancy
D='CORP\nancy'
E=a"b" # note
F= # note`
  expect(read(text)).toEqual({ data: { A: 'x7\\Kq9', B: 'CORP\\tom', C: 'CORP\\nancy', D: 'CORP\\nancy', E: 'a"b"', F: '' }, warnings: [] })
  expect(read('A="CORP\\nancy"\nB=a#b\nB=`c`').warnings).toEqual([
    'Line 1, A: a backslash was read as an escape, such as \\n for a line break. To keep the backslash, use single quotes.',
    'Line 2, B: “#” was kept as part of the value. To start a comment, put a space before the “#”.',
    'Line 3, B: the quotes were kept as part of the value. To quote a value, use straight single quotes.',
    'Line 3, B: this key is set more than once. The last value is used.',
  ])
  for (const wrong of ['"open', "'it's'", '"a" b', '"a\\"'])
    expect(() => read(`A='1\n2'\nB=${wrong}\n`)).toThrow('Line 3: the quotes around the value of B do not match.')
  expect(read('A=“x”\nB=x\u00a0').warnings).toHaveLength(2)
  expect(() => read('{"a": 1,}')).toThrow(/^Invalid JSON: /)
  expect(() => read('password: hunter2=x')).toThrow('Line 1 is not in the form NAME=value.')
})

test('files that released versions downloaded are read as before', () => {
  expect(read(String.raw`A="a\\b \"c\" $HOME\r\nd"`).data).toEqual({ A: 'a\\b "c" $HOME\r\nd' })
})

test('pasted keys replace the empty row, and update rows with the same key', () => {
  const draft = draftOf({ A: '1', B: '2' })
  const empty = newRow()
  const pasted = withPasted({ ...draft, rows: [...draft.rows, empty] }, empty.id, { B: '3', C: 4 })
  expect(pasted.rows.map((r) => r.key)).toEqual(['A', 'B', 'C'])
  expect(dataOf(pasted).data).toEqual({ A: '1', B: '3', C: 4 })
})

test('a line of a .env file is not saved as a key, unless it was one before', () => {
  expect(dataOf({ ...draftOf({}), rows: [newRow('PASSWORD=hunter2')] }).problem).toMatch(/^Key 1 contains “=”/)
  expect(dataOf(draftOf({ 'a=b': '' })).data).toEqual({ 'a=b': '' })
})

test('encodings', () => {
  expect(decode(new Uint8Array([0xff, 0xfe, 0x41, 0, 0x3d, 0, 0xe4, 0]))).toBe('A=ä')
  expect(decode(new TextEncoder().encode('A=ä'))).toBe('A=ä')
  expect(() => decode(new Uint8Array([0x41, 0x3d, 0xe4]))).toThrow('not UTF-8')
})

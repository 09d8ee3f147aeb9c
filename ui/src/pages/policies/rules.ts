// The rules of a policy as a form shows them. The text stays what counts: a change touches the words that it is about, and nothing around them.

interface Span {
  from: number
  to: number
}

/** A `path "…" { … }` block. `more`: it says things that only the text shows. */
export interface Rule extends Span {
  path: string
  capabilities: string[]
  more: boolean
  at: { path: Span; list?: Span; open: number }
}

interface Token extends Span {
  kind: 'word' | 'text' | 'mark'
  value: string
}

const lexeme = /\s+|#[^\n]*|\/\/[^\n]*|\/\*[\s\S]*?\*\/|("(?:[^"\\\n]|\\.)*")|([\w.-]+)|([{}[\]=,:])/y

/** Undefined: there is something in it that the form does not know, such as JSON or a text over several lines. */
function tokens(text: string): Token[] | undefined {
  const all: Token[] = []
  lexeme.lastIndex = 0
  while (lexeme.lastIndex < text.length) {
    const from = lexeme.lastIndex
    const found = lexeme.exec(text)
    if (!found) return undefined
    const [value, quoted, word] = found as (string | undefined)[]
    if (!quoted && !word && !found[3]) continue
    all.push({ from, to: lexeme.lastIndex, kind: quoted ? 'text' : word ? 'word' : 'mark', value: quoted ? unquote(quoted) : (value ?? '') })
  }
  return all
}

function unquote(quoted: string): string {
  try {
    return JSON.parse(quoted)
  } catch {
    return quoted.slice(1, -1)
  }
}
const quote = (text: string) => JSON.stringify(text)

/** The rules of a text in HCL; undefined where a form would not show all of it. */
export function rules(text: string): Rule[] | undefined {
  const all = tokens(text)
  if (!all) return undefined
  const found: Rule[] = []
  for (let i = 0; i < all.length;) {
    const [word, path, open] = all.slice(i, i + 3)
    if (word?.value !== 'path' || path?.kind !== 'text' || open?.value !== '{') return undefined
    const end = closing(all, i + 2)
    const last = all[end]
    if (!last) return undefined
    found.push({
      from: word.from,
      to: last.to,
      path: path.value,
      ...inside(all.slice(i + 3, end)),
      at: { path, open: open.to, list: listOf(all.slice(i + 3, end)) },
    })
    i = end + 1
  }
  return found
}

/** Where the bracket at `open` is closed. */
function closing(all: Token[], open: number): number {
  let depth = 0
  for (let i = open; i < all.length; i++) {
    if (all[i]?.kind !== 'mark') continue
    if (/[{[]/.test(all[i]?.value ?? '')) depth++
    if (/[}\]]/.test(all[i]?.value ?? '') && --depth === 0) return i
  }
  return all.length
}

function capabilitiesAt(body: Token[]) {
  const at = body.findIndex((t, i) => t.value === 'capabilities' && body[i + 1]?.value === '=' && body[i + 2]?.value === '[')
  return at < 0 ? undefined : { at, end: closing(body, at + 2) }
}

function listOf(body: Token[]): Span | undefined {
  const found = capabilitiesAt(body)
  const first = found && body[found.at + 2]
  const last = found && body[found.end]
  return first && last && { from: first.from, to: last.to }
}

function inside(body: Token[]) {
  const found = capabilitiesAt(body)
  const listed = found ? body.slice(found.at + 3, found.end).filter((t) => t.kind === 'text') : []
  return { capabilities: listed.map((t) => t.value), more: body.length > (found ? found.end - found.at + 1 : 0) }
}

const splice = (text: string, { from, to }: Span, by: string) => text.slice(0, from) + by + text.slice(to)

export const setPath = (text: string, rule: Rule, path: string) => splice(text, rule.at.path, quote(path))

export function setCapabilities(text: string, rule: Rule, capabilities: string[]): string {
  const list = `[${capabilities.map(quote).join(', ')}]`
  return rule.at.list ? splice(text, rule.at.list, list) : splice(text, { from: rule.at.open, to: rule.at.open }, `\n  capabilities = ${list}`)
}

/** Takes a rule away, with the empty line that it leaves. */
export const removeRule = (text: string, rule: Rule) =>
  splice(text, { from: rule.from, to: rule.to + (/^[ \t]*\n?\n?/.exec(text.slice(rule.to))?.[0].length ?? 0) }, '')

export function addRule(text: string, path = '', capabilities = ['read']): string {
  const above = text.trim() === '' ? '' : `${text.replace(/\s*$/, '')}\n\n`
  return `${above}path ${quote(path)} {\n  capabilities = [${capabilities.map(quote).join(', ')}]\n}\n`
}

import { asText, type Data } from './data'
import { type Assignment, type Dialect, notAssignment, oddName, readAs, readers, skipBlank } from './dotenv-dialects'

// Reads and writes .env files. There is no standard: shells, Docker Compose and Node.js read the same file differently. A file that we
// write is exact for a POSIX shell, and for dotenv wherever one spelling suits both. Reading expands and runs nothing.
// internal/cli/dotenv does the same for the CLI. Change both, and their test vectors.

export interface Parsed {
  data: Data
  /** Lines that other programs read differently. The warnings contain no values. */
  warnings: string[]
}

const blank = /[ \t]*(?:#[^\r\n]*)?(?:[\r\n]|$)/y
const assignment = /[ \t]*(export[ \t]+)?([\p{L}\p{N}_.:/-]+)([ \t]*)=/uy
const beforeQuote = /[ \t]*(?=['"])/y
const quotedPart = /'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\(')/y
const restOfLine = /([^\r\n]*)[\r\n]?/y
const lastBase64Line = /^(?:[A-Za-z0-9/]{4})*[A-Za-z0-9/]{2}[A-Za-z0-9/=]=(?=[\r\n]|$)/
// Any other backslash is part of the value, as in "CORP\svc".
const escapes: Record<string, string> = { n: '\n', r: '\r', '\\': '\\', '"': '"', $: '$', '`': '`', '\n': '' }
const expansion = /\$[{(A-Z]/
const notExpanded = '“$” was kept, because variables are not expanded.'
const wrappedBase64 = 'the next line may be the rest of this base64 value, but was read as a key. If so, join the two lines.'

/** Parses a .env file. With a dialect, each line is read as its programs do, and only wrapped base64 gets a warning. Errors name the line. */
export function parseEnv(file: string, dialect?: Dialect): Parsed {
  // In a file with LF, a lone CR stays, because between quotes it is part of the value.
  const text = dialect ? file : file.replace(file.includes('\n') ? /\r\n/g : /\r/g, '\n')
  const hadCRLF = file.includes('\r\n')
  const values = new Map<string, string>()
  const warnings: Warning[] = []
  let inTail = false // the line may be the rest of a base64 value
  let at = 0
  let line = 1
  const advanceTo = (end: number) => {
    line += text.slice(at, end).split('\n').length - 1
    at = end
  }
  const take: Take = (pattern) => {
    pattern.lastIndex = at
    const match = pattern.exec(text)
    if (match) advanceTo(pattern.lastIndex)
    return match
  }

  while (at < text.length) {
    const start = at
    const where = `Line ${line}`
    if (take(blank)) {
      const refusal = dialect && skipBlank(dialect, text.slice(start)).refusal
      if (refusal) throw new Error(`${where}: for ${readers[dialect]}, ${refusal}.`)
      continue
    }

    const [, prefix = '', name, space] = take(assignment) ?? []
    if (!name) throw new Error(`${where} is not in the form NAME=value.${dialect ? ' Correct it, or remove it.' : ''}`)
    const head = { name, prefix, spaceAfterName: space !== '' }
    const valueStart = at
    const assigned = { ...head, text: text.slice(at) }
    const place = mayBeSecret(assigned) ? where : `${where}, ${name}`

    let value: string
    let problem: string | undefined
    if (dialect) {
      const read = readAs(dialect, assigned)
      if (read.refusal !== undefined && inTail) throw new Error(`${where} may be the rest of the base64 value above it. If so, join the two lines.`)
      if (read.refusal !== undefined) throw new Error(`${place}: for ${readers[dialect]}, ${read.refusal}.`)
      value = read.value
      advanceTo(text.length - read.rest.length)
    } else {
      const read = take(beforeQuote) ? readQuoted(take) : readBare(take(restOfLine)?.[1] ?? '')
      if (!read)
        throw new Error(`${place}: the quotes around the value do not match. End the value with a matching quote. Only a comment can follow that quote.`)
      value = read.value
      problem = compareDialects({ ...head, text: text.slice(valueStart, at) }, read, hadCRLF)
    }

    const isWrapped = !isQuoted(assigned) && isWrappedBase64(value, text.slice(at))
    if (isWrapped) warnings.push({ place, problem: wrappedBase64 })
    else if (problem && !inTail) warnings.push({ place, problem })
    inTail = isWrapped

    if (!dialect && values.has(name)) warnings.push({ place, problem: 'this key is set more than once. The last value is used.' })
    values.set(name, value)
  }
  return { data: Object.fromEntries(values), warnings: summarize(warnings) }
}

interface Warning {
  place: string
  problem: string
}

/** The first ten warnings, the first of each further kind, and a count of the others. */
function summarize(warnings: Warning[]): string[] {
  const lines: string[] = []
  const shown = new Set<string>()
  for (const { place, problem } of warnings) {
    if (lines.length < 10 || !shown.has(problem)) lines.push(`${place}: ${problem}`)
    shown.add(problem)
  }

  const more = warnings.length - lines.length
  return more > 0 ? [...lines, `… and ${more} more like these.`] : lines
}

const isQuoted = ({ text }: Assignment) => /^[ \t]*['"]/.test(text)

/** Whether the name may be part of a secret: the start of a URL, or base64 before its padding. */
const mayBeSecret = ({ name, text }: Assignment) => /[:/]/.test(name) || /^(?:=|[ \t]*(?:[\r\n]|$))/.test(text)

/** The padded last line of base64 looks like an assignment. At widths other than openssl's and base64's, it takes a "/" to tell it from a name. */
function isWrappedBase64(value: string, nextLines: string): boolean {
  const tail = /^[A-Za-z0-9+/]{32,}$/.test(value) && lastBase64Line.exec(nextLines)?.[0]
  if (!tail) return false
  return [64, 76].includes(value.length) || tail.includes('/')
}

/** The warning for a value. The assignment has LF line ends: a shell would keep the CR of a Windows file, but nobody means that. */
function compareDialects(line: Assignment, { value, warning }: Value, hadCRLF: boolean): string | undefined {
  const lostCR = hadCRLF && line.text.slice(0, -1).includes('\n')
  const differing = (['compose', 'node', 'shell'] as const).filter((dialect) => {
    const theirs = readAs(dialect, line)
    const keepsCR = lostCR && dialect === 'compose'
    return theirs !== notAssignment && (theirs.value !== value || theirs.rest !== '' || keepsCR)
  })
  if (differing.length === 0) return warning

  const composeInterpolates = differing.includes('compose') && !/^[ \t]*'/.test(line.text)
  if (composeInterpolates && value.includes('$$')) return '“$$” was kept, but Docker Compose reads it as one “$”.'
  if (warning) return warning
  if (composeInterpolates && /\$[A-Za-z_]/.test(value)) return notExpanded
  if (readAs('compose', line).value?.includes('#') && !value.includes('#')) return '“#” started a comment, but Docker Compose keeps it in the value.'
  if (lostCR) return 'the Windows line ends in this value were read as LF, but Docker Compose keeps them.'
  if (differing[0] === 'shell' && !isQuoted(line)) return 'a space or a special character was kept, but a shell interprets it.'

  let part = 'the spaces or special characters'
  if (differing.some((dialect) => readAs(dialect, line) === oddName)) part = 'the name'
  else if (line.text.includes('\\')) part = 'a backslash'
  return `${differing.map((dialect) => readers[dialect]).join(' or ')} may read ${part} differently.`
}

type Take = (pattern: RegExp) => RegExpExecArray | null
interface Value {
  value: string
  warning?: string
}

/** Reads adjacent quoted strings, such as 'it'\''s', up to the end of their line. */
function readQuoted(take: Take): Value | undefined {
  const read: Value = { value: '' }
  for (let part = take(quotedPart); part; part = take(quotedPart)) {
    const [, single, double, apostrophe] = part
    const decoded = double?.replace(/\\([\s\S])/g, (all, c: string) => escapes[c] ?? all)
    if (decoded !== double) read.warning = 'a backslash was read as an escape, such as \\n for a line break.'
    else if (expansion.test(double ?? '')) read.warning = notExpanded
    read.value += decoded ?? single ?? apostrophe
  }
  return take(blank) ? read : undefined
}

function readBare(rest: string): Value {
  // Without the lookbehind, a long run of spaces takes quadratic time.
  const value = rest.replace(/[ \t]#[\s\S]*/, '').replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, '')
  if (/^`.*`$|^[“”„‘’].*[“”‘’]$/s.test(value)) return { value, warning: 'the quotes were kept, because they are not straight single or double quotes.' }
  if (value.includes('#')) return { value, warning: '“#” was kept, but Node.js cuts the value there.' }
  if (value !== value.trim()) return { value, warning: 'an invisible character at the start or end of the value was kept.' }
  if (expansion.test(value)) return { value, warning: notExpanded }
  return { value }
}

// The shell ignores or refuses an assignment to these, or evaluates the value: RANDOM='a[$(command)]' runs the command.
const shellVariable = new RegExp(
  `^(?:${[
    '_|BASH(?:OPTS|PID|_.*)?|COMP_WORDBREAKS|DIRSTACK|EPOCH(?:REALTIME|SECONDS)|E?UID|FUNCNAME|GROUPS|HIST(?:CMD|FILE|FILESIZE|SIZE)|LINENO',
    'MAIL(?:CHECK|PATH)|OPTIND|PIPESTATUS|POSIXLY_CORRECT|PPID|PROMPT_COMMAND|PS[0-4]|S?RANDOM|SECONDS|SHELLOPTS|STTY|mailpath',
  ].join('|')})$`,
)

// zsh evaluates these as arithmetic, which can run a command too. Applications use some of the names, so numbers are allowed.
const zshInteger = new RegExp(
  `^(?:${[
    'BAUD|COLUMNS|DIRSTACKSIZE|E?GID|ERRNO|FUNCNEST|KEYTIMEOUT|LINES|LISTMAX|LOGCHECK|MENUSCROLL',
    'PERIOD|REPORT(?:MEMORY|TIME)|SAVEHIST|SHLVL|TMOUT|TRY_BLOCK_(?:ERROR|INTERRUPT)|ZLE_RPROMPT_INDENT',
  ].join('|')})$`,
)
// zsh substitutes commands in these with PROMPT_SUBST, which many themes set.
const zshPrompt = /^(?:[RS]?PROMPT[2-4]?|PROMPT_EOL_MARK|RPS[12]|prompt)$/

function whyOmitted(key: string, value: string): string | undefined {
  if (!/^[A-Za-z_]\w*$/.test(key)) return 'Not a valid variable name'
  if (shellVariable.test(key)) return 'The shell reserves this variable name'
  if (zshInteger.test(key) && /\D/.test(value)) return 'zsh allows only a number in this variable'
  if (zshPrompt.test(key) && /[$`]/.test(value)) return 'zsh could run a command from this prompt variable'
  return value.includes('\0') ? 'Its value contains a NUL character' : undefined
}

/** Whether every dialect reads the value without quotes. An interactive shell expands "!", and some locales split words outside ASCII. */
function isPlain(value: string): boolean {
  const mayExpand = /(?:^|:)[~=]|=~/.test(value)
  // Unquoted, "kv put" would take a=1,b=2 for a connection string.
  const resemblesPairs = /^[^=,]*=*,.*=/.test(value)
  return !mayExpand && !resemblesPairs && /^[\w@%+:,./=~^?*[\]-]*$/.test(value)
}

function quote(value: string): string {
  if (isPlain(value)) return value
  // dotenv does not understand '\'', so use double quotes if neither it nor a shell changes anything in them. bash may drop a
  // control character after a backslash.
  if (value.includes("'") && !/["$`\r]|\\(?:[\\nr\p{Cc}]|$)/u.test(value)) return `"${value}"`
  // The empty string between CR and LF keeps them from being read as a Windows line end.
  const quoted = `'${value.replaceAll("'", "'\\''").replaceAll('\r\n', "\r''\n")}'`
  // dotenv takes a final \' for an escape, and reads on to the next quote if that ends a line. The comment's apostrophe stops it.
  return value.endsWith('\\') ? `${quoted} # the backslash isn't an escape` : quoted
}

/** A secret as a .env file, and the keys that such a file cannot hold. */
export function formatEnv(data: Data): { text: string; omitted: { key: string; reason: string }[] } {
  const entries = Object.entries(data).map(([key, value]) => ({ key, value: asText(value), reason: whyOmitted(key, asText(value)) }))
  // "kv put" refuses a file with only NAME= lines, because base64 looks the same.
  const allEmpty = entries.every(({ value, reason }) => reason || value === '')
  return {
    text: entries.map(({ key, value, reason }) => (reason ? '' : `${key}=${allEmpty ? "''" : quote(value)}\n`)).join(''),
    omitted: entries.flatMap(({ key, reason }) => (reason ? [{ key, reason }] : [])),
  }
}

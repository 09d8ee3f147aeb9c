import { asText, type Data } from './data'
import { type Assignment, type Dialect, notAssignment, readAs, readers, skipBlank } from './dotenv-dialects'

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
// openssl and base64 wrap their output at 64 and 76 columns. The padding makes the last line look like an assignment.
const fullBase64Line = /^(?:[A-Za-z0-9+/]{64}|[A-Za-z0-9+/]{76})$/
const lastBase64Line = /^(?:[A-Za-z0-9/]{4})*[A-Za-z0-9/]{2}[A-Za-z0-9/=]=(?:\n|$)/
// Any other backslash is part of the value, as in "CORP\svc".
const escapes: Record<string, string> = { n: '\n', r: '\r', '\\': '\\', '"': '"', $: '$', '`': '`', '\n': '' }
const expansion = /\$[{(A-Z]/
const notExpanded = '“$” was kept, because variables are not expanded. Write the full value, or use single quotes if the “$” belongs to it.'

/** Parses a .env file. With a dialect, each line is read as its programs do, and there are no warnings. Throws an Error that names the line. */
export function parseEnv(file: string, dialect?: Dialect): Parsed {
  // In a file with LF, a lone CR stays, because between quotes it is part of the value.
  const text = dialect ? file : file.replace(file.includes('\n') ? /\r\n/g : /\r/g, '\n')
  const hadCRLF = file.includes('\r\n')
  const values = new Map<string, string>()
  const warnings: string[] = []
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
    if (!name) throw new Error(`${where} is not in the form NAME=value.`)
    const head = { name, prefix, spaceAfterName: space !== '' }

    if (dialect) {
      const read = readAs(dialect, { ...head, text: text.slice(at) })
      if (read.refusal !== undefined) throw new Error(`${where}, ${name}: for ${readers[dialect]}, ${read.refusal}.`)
      values.set(name, read.value)
      advanceTo(text.length - read.rest.length)
      continue
    }

    const valueStart = at
    const read = take(beforeQuote) ? readQuoted(take) : readBare(take(restOfLine)?.[1] ?? '', text.slice(at))
    if (!read)
      throw new Error(
        `${where}: the quotes around the value of ${name} do not match. End the value with a matching quote. Only a comment can follow that quote.`,
      )

    const warning = compareDialects({ ...head, text: text.slice(valueStart, at) }, read, hadCRLF)
    if (warning) warnings.push(`${where}, ${name}: ${warning}`)
    if (values.has(name)) warnings.push(`${where}, ${name}: this key is set more than once. The last value is used.`)
    values.set(name, read.value)
  }
  return { data: Object.fromEntries(values), warnings }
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
  if (composeInterpolates && value.includes('$$')) return '“$$” was kept, but Docker Compose reads it as one “$”. To keep both, use single quotes.'
  if (warning) return warning
  if (composeInterpolates && /\$[A-Za-z_]/.test(value)) return notExpanded
  if (readAs('compose', line).value?.includes('#') && !value.includes('#'))
    return '“#” was read as the start of a comment, but Docker Compose keeps it in the value. Move the comment to its own line.'
  if (lostCR) return 'the Windows line ends in this value were read as LF, but Docker Compose keeps them.'

  const difference = `${differing.map((dialect) => readers[dialect]).join(' or ')} may read this line differently.`
  const quotesHelp = !/^[ \t]*['"]/.test(line.text) && !isPlain(value)
  return quotesHelp ? `${difference} To keep the value as it is, use single quotes.` : difference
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
    if (decoded !== double) read.warning = 'a backslash was read as an escape, such as \\n for a line break. To keep the backslash, use single quotes.'
    else if (expansion.test(double ?? '')) read.warning = notExpanded
    read.value += decoded ?? single ?? apostrophe
  }
  return take(blank) ? read : undefined
}

function readBare(rest: string, nextLines: string): Value {
  // Without the lookbehind, a long run of spaces takes quadratic time.
  const value = rest.replace(/[ \t]#[\s\S]*/, '').replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, '')
  if (fullBase64Line.test(value) && lastBase64Line.test(nextLines))
    return { value, warning: 'the next line may be the rest of this base64 value, but was read as a key. If so, join the two lines.' }
  if (value.includes('#')) return { value, warning: '“#” was kept as part of the value. To start a comment, put a space before the “#”.' }
  if (/^`.*`$|^[“”„‘’].*[“”‘’]$/s.test(value))
    return { value, warning: 'the quotes were kept as part of the value. To quote a value, use straight single quotes.' }
  if (value !== value.trim())
    return { value, warning: 'the value begins or ends with an invisible character, such as a no-break space. That character was kept in the value.' }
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
  // Unquoted, "kv put" would refuse a=1,b=2 as a connection string.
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

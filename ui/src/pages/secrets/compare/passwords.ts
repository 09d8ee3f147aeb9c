// Tells passwords, tokens and private keys from settings, such as a port or a user name. It judges by names and formats, so it can miss one.
import { asText } from '../data'

/** A word that names a password. The long ones also end another word, as in PGPASSWORD. */
const passwordWord = /(password|passwd|passphrase|secret(key)?|credential|\b(pass|pwd?|pin|salt|pepper|creds))s?\b/

/** A word that settings use too, as in CACHE_KEY=v1. It names a password only if the value is long enough for one. */
const ambiguousWord = /(token|\b(api|private|access|master)?key|\bdsn|\bwebhook|\bdockerconfigjson|\bauth$)s?\b/
const minAmbiguousLength = 8

const publicWord = /\b(public|pub|publishable|site key)\b/

/** A name that ends in one of these is about a secret, as in AWS_ACCESS_KEY_ID or token_ttl. */
const settingWords = new Set(
  `id name user username login email file path dir url uri endpoint host port region header prefix type algorithm alg method policy
  issuer audience scope length size limit ttl expiry expiration lifetime timeout seconds minutes hours days enabled required version`.split(/\s+/),
)
const secretDespiteEnding = /(secret id|webhook ur[li])$/

function isPassword(name: string, text: string) {
  if (['', 'null', 'true', 'false'].includes(text)) return false

  const spaced = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
  const words: string[] = spaced.match(/[a-z]+/g) ?? []
  const phrase = words.join(' ')

  const isSetting = settingWords.has(words.at(-1) ?? '') && !secretDespiteEnding.test(phrase)
  if (isSetting || publicWord.test(phrase)) return false
  if (passwordWord.test(phrase)) return true
  return ambiguousWord.test(phrase) && text.length >= minAmbiguousLength
}

const urlPassword = /:\/\/[^\s/:@]*:([^\s/]+)@/g

/** A name and its value in a query, a connection string, JSON or YAML. The value is a lookahead, because it can contain more pairs. */
const pair = /(?<![\w.-])([\w.-]+)(?: ?= ?|": ?|: )(?="([^"]{0,200})|([^\s;&,={}[]{1,200}))/g

function embeddedPasswords(text: string): string[] {
  const found = [...text.matchAll(urlPassword)].map(([, password = '']) => password)
  for (const [, name = '', quoted, bare = ''] of text.matchAll(pair)) {
    const value = quoted ?? bare
    const isSyntax = /^[$|>+'~-]+\d?$/.test(value) // a variable's start, or a block or an empty value in YAML
    if (!isSyntax && isPassword(name, value)) found.push(value)
  }
  return found
}

/** The passwords that a value contains, or the value itself if it is one. A setting has none. */
export function passwordsIn(secret: string, key: string, value: unknown): string[] {
  const text = asText(value)
  const embedded = embeddedPasswords(text)
  if (embedded.length > 0) return embedded

  // A secret with a single value often has the telling name itself.
  const name = key.toLowerCase() === 'value' ? secret.slice(secret.lastIndexOf('/') + 1) : key
  return text.includes('PRIVATE KEY-----') || isPassword(name, text) ? [text] : []
}

const maxPasswordLength = 128

/** Whether a value has a format that a random string would break, as a URL, a connection string or a file has. */
export function hasFormat(value: unknown) {
  if (typeof value !== 'string') return true
  return value.length > maxPasswordLength || /^[{[]|[:(@]|=[^=\n]|\n./.test(value) || embeddedPasswords(value).length > 0
}

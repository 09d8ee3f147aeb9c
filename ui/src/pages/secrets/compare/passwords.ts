// Tells passwords, tokens and private keys from settings, such as a port or a user name. It judges by names and formats, so it can miss one.

/** These also end a longer word, as in PGPASSWORD. */
const secretEnding = /(password|passwd|passphrase|secret|token|credential|(api|private|access|master)key)s?$/
const secretWords = new Set(['pass', 'pw', 'pwd', 'pin', 'salt', 'pepper', 'creds', 'dsn', 'webhook'])
const publicWords = new Set(['public', 'pub', 'publishable', 'site'])

/** A name that ends in one of these is about a secret, as in AWS_ACCESS_KEY_ID or token_ttl. */
const settingWords = new Set(
  `id name user username login email file path dir url uri endpoint host port region header prefix type algorithm alg method policy
  issuer audience scope length size limit ttl expiry expiration lifetime timeout seconds minutes hours days enabled required version`.split(/\s+/),
)

function isSecretName(name: string) {
  const spaced = name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
  const words: string[] = spaced.match(/[a-z]+/g) ?? []
  const last = words.at(-1) ?? ''

  if (settingWords.has(last) || words.some((word) => publicWords.has(word))) return false
  return words.some((word) => word === 'key' || secretWords.has(word) || secretEnding.test(word))
}

/** The secret part of a value, or undefined if it looks like a setting. For a URL, that is only its password. */
export function passwordIn(secret: string, key: string, value: unknown): unknown {
  const isFlag = typeof value === 'boolean' || value === 'true' || value === 'false'
  if (isFlag || value === null || value === '') return undefined

  if (typeof value === 'string') {
    const inUrl = /^[a-z][\w+.:-]{0,40}:\/\/[^\s/:@]*:([^\s/]+)@/i.exec(value)?.[1]
    if (inUrl) return inUrl
    if (value.includes('PRIVATE KEY-----')) return value
  }

  // A secret with a single value often has the telling name itself.
  const name = key.toLowerCase() === 'value' ? secret.slice(secret.lastIndexOf('/') + 1) : key
  return isSecretName(name) ? value : undefined
}

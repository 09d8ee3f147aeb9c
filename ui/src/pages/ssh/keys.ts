// Reads OpenSSH's public keys and certificates (PROTOCOL.certkeys in OpenSSH's source).

/** By key type: how many strings its public key has in a certificate, and the end of its usual file name. */
const keyTypes: [pattern: RegExp, strings: number, file: string][] = [
  [/^ssh-ed25519/, 1, 'ed25519'],
  [/^ssh-rsa/, 2, 'rsa'],
  [/^ecdsa-/, 2, 'ecdsa'],
  [/^sk-ssh-ed25519/, 2, 'ed25519_sk'],
  [/^sk-ecdsa-/, 3, 'ecdsa_sk'],
  [/^ssh-dss/, 4, 'dsa'],
]
const keyTypeOf = (text: string) => keyTypes.find(([pattern]) => pattern.test(text))

/** Also recognizes an OpenSSH key without its first line: "b3BlbnNzaC1rZXktdjE" is its magic string in base64. */
export const isPrivateKey = (text: string) => /PRIVATE KEY|PuTTY-User-Key-File|b3BlbnNzaC1rZXktdjE/.test(text)

/** The type and key of a line from a .pub file, without its comment; undefined for any other text. */
export function publicKeyOf(text: string) {
  const [, type = '', key] = /^(\S+)[ \t]+(AAAA[A-Za-z0-9+/]+=*)(?:[ \t].*)?$/.exec(text.trim()) ?? []
  return keyTypeOf(type) ? `${type} ${key}` : undefined
}

export interface Certificate {
  forHost: boolean
  keyId: string
  principals: string[]
  /** Milliseconds since 1970. */
  expires: number
  extensions: string[]
  /** The name that ssh-keygen gives the private key's file by default. */
  usualFile: string
}

function reader(bytes: Uint8Array) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  const advance = (count: number) => {
    at += count
    return at - count
  }
  const uint32 = () => view.getUint32(advance(4))
  const string = () => {
    const start = advance(uint32())
    return bytes.subarray(start, at)
  }
  return { uint32, string, uint64: () => Number(view.getBigUint64(advance(8))), done: () => at >= bytes.length }
}

const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes)

function strings(packed: Uint8Array) {
  const all: string[] = []
  for (const r = reader(packed); !r.done();) all.push(decode(r.string()))
  return all
}

/** Parses a certificate that the server has signed. It does not verify the signature. */
export function parseCertificate(line: string): Certificate {
  const r = reader(Uint8Array.from(atob(line.trim().split(' ')[1] ?? ''), (c) => c.charCodeAt(0)))
  const type = decode(r.string())
  const [, keyStrings, file] = keyTypeOf(type) ?? []
  if (!keyStrings) throw new Error(`The certificate has the unknown type ${type}.`)
  r.string() // nonce
  for (let i = 0; i < keyStrings; i++) r.string()
  r.uint64() // serial number
  const forHost = r.uint32() === 2
  const keyId = decode(r.string())
  const principals = strings(r.string())
  r.uint64() // valid after
  const expires = r.uint64() * 1000
  r.string() // critical options
  const extensions = strings(r.string()).filter((_, i) => i % 2 === 0) // names and values alternate
  return { forHost, keyId, principals, expires, extensions, usualFile: forHost ? `ssh_host_${file}_key` : `id_${file}` }
}

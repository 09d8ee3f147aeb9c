import { encodePath } from '../../api/client'
import { shellQuote } from '../../kit/shell'

/** The last arguments of ssh. A user name that begins with a dash must not become an option. */
export const destination = (user: string | undefined, host: string) => {
  const target = user ? `${user}@${host}` : host
  return `${target.startsWith('-') ? '-- ' : ''}${shellQuote(target)}`
}

/** A file in ~/.ssh. The tilde stays outside the quotes, so that the shell expands it. */
export const inSshDirectory = (file: string) => `~/.ssh/${shellQuote(file)}`

export const trustedKeysFile = '/etc/ssh/trusted-user-ca-keys.pem'

/** Downloads the CA's public key. The URL needs no token, and has the namespace in its path. */
export function downloadCa(origin: string, namespace: string, mount: string) {
  const path = encodePath(`${namespace && `${namespace}/`}${mount}public_key`)
  return `curl -fsS -o ${trustedKeysFile} ${shellQuote(`${origin}/v1/${path}`)}`
}

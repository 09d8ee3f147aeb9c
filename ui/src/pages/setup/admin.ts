import { read, write, writeIn } from '../../api/client'
import { explain } from '../../api/errors'
import { type Prove, tokenOf } from '../../api/mfa'
import { allows, type Capability } from '../../api/queries'
import { ifFree } from '../../api/records'
import { FieldError } from '../../kit/wrong'

/** The policy of `vault operator setup`. It is not called "admin", because existing roles might name that, and would get full control. */
export const adminPolicy = 'strongroom-admin'
const policy = `path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan", "sudo", "subscribe", "recover"]
  subscribe_event_types = ["*"] }
# The default policy has a rule for this path, which outranks "*".
path "sys/leases/lookup" { capabilities = ["update", "list", "sudo"] }
`
export const minPasswordLength = 12

/** Creates what is missing of the auth method, the policy and the user. It overwrites nothing, so it can be repeated. Returns whether the user is new. */
export async function ensureAdmin(username: string, password: string): Promise<boolean> {
  if (!/^\w([\w.@-]*\w)?$/.test(username)) throw new FieldError('username', 'Use letters and digits, optionally joined by “-”, “_”, “.” or “@”.')
  const method = (await read('sys/internal/ui/mounts')).data.auth['userpass/']
  if (method && method.type !== 'userpass') throw new Error(`auth/userpass/ has the type ${method.type}. Create the administrator under Auth methods instead.`)
  const freeUser = await ifFree(`auth/userpass/users/${username}`)
  if (!freeUser) return false
  if (password.length < minPasswordLength) throw new FieldError('password', `Use at least ${minPasswordLength} characters.`)
  if (!method) await write('sys/auth/userpass', { type: 'userpass', config: { listing_visibility: 'unauth' } })
  const freePolicy = await ifFree(`sys/policies/acl/${adminPolicy}`)
  if (freePolicy) await write(`sys/policies/acl/${adminPolicy}`, { policy }, freePolicy)
  await writeIn(
    'auth/userpass',
    'auth/userpass/',
    `users/${username}`,
    { password, token_policies: [adminPolicy], token_ttl: '1h', token_max_ttl: '12h' },
    freeUser,
  )
  return true
}

/** What the user needs to revoke the root token, and to regain any other access afterwards. */
const required: Record<string, Capability[]> = {
  [`sys/policies/acl/${adminPolicy}`]: ['update'],
  'sys/auth/userpass': ['update', 'sudo'],
  'sys/generate-root/attempt': ['update', 'sudo'],
  'auth/token/revoke-orphan': ['update', 'sudo'],
}

/** Logs in, and returns the token if it can replace the root token. */
export async function testLogin(username: string, password: string, prove: Prove): Promise<string> {
  const { auth } = await write(`auth/userpass/login/${username}`, { password }, { token: '' })
  if (!auth) throw new Error('The server returned no token.')
  const token = await tokenOf(auth, '', prove)
  await checkRights(token).catch((e) => revokeLogin(token).then(() => Promise.reject(e)))
  return token
}

/** Throws if the token, its user or its rights are gone. */
export async function checkRights(token: string) {
  const granted = (await write('sys/capabilities-self', { paths: Object.keys(required) }, { token })).data as Record<string, Capability[]>
  const missing = Object.entries(required).find(([path, needs]) => !allows(granted[path], ...needs))
  if (missing) throw new Error(`Its policies do not allow ${missing[1].join(' and ')} on ${missing[0]}.`)
}

/** A failure is ignored, because nobody else has the token, and it expires. */
export const revokeLogin = (token: string) => write('auth/token/revoke-self', {}, { token, namespace: '' }).catch(() => {})

export const loginFailure = (username: string, isNew: boolean, cause: unknown) =>
  new Error(`The user ${username} ${isNew ? 'was created' : 'already exists, and was not changed'}. The test of its login failed: ${explain(cause).what}`)

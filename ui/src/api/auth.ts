import { read, write } from './client'
import { now } from './clock'
import { isForbidden, isMissing, isOutage, isRefusal } from './errors'
import { type Prove, tokenOf } from './mfa'
import { parentsOf } from './namespace'
import { retryDelay, sleep, slowAfter, timeout } from './outage'
import { type Identity, session } from './session'
import { loadSession } from './sessionStore'
import { ask } from './tabs'

/** Where one signs in: `namespace` is asked, `page` is the one that the pages are about then. */
export interface Where {
  namespace: string
  page: string
}

/** Looks a token up and makes it the session's. Throws ApiError when the server does not know it. */
export async function adopt(token: string, where: Where) {
  const who = await identifyFrom(token, where.namespace)
  session.setNamespace(where.page)
  session.signIn(who)
}

const refusedSession = 'Your session has ended: the server refused its token.'
const refusedLogin = 'Your login succeeded, but its token cannot read auth/token/lookup-self. Ask an administrator to check its policies and bound CIDRs.'

/** Like adopt, for a token that the user cannot type again. It retries until the server refuses the token, or the session drops it. */
export async function adoptWithRetry(token: string, { namespace, page }: Where, refusalText = refusedLogin) {
  const isPending = () => session.pending()?.token === token
  session.setPending({ token, namespace })

  while (isPending()) {
    try {
      const who = await identifyFrom(token, namespace)
      if (!isPending()) return
      session.setNamespace(page)
      session.signIn(who)
    } catch (error) {
      if (!isPending()) return
      if (isRefusal(error)) return session.lock(refusalText)
      session.setPending({ token, namespace, error })
      await sleep(retryDelay)
    }
  }
}

/** Takes up the token that a reload left behind, or the session of another tab. It stays pending until the server responds. */
export async function restore() {
  const found = loadSession() ?? (await ask())
  if (!found || session.held() || session.now().kind !== 'out') return

  void adoptWithRetry(found.token, { namespace: found.namespace, page: session.namespace() }, refusedSession)
}

/** Looks up the session's token, and ends the session if the server refuses it. Returns the error of an outage. */
export async function probeSession(): Promise<unknown> {
  const token = session.token()
  if (!token) return undefined

  try {
    await identify(token, session.home())
  } catch (e) {
    if (isOutage(e)) return e
    if (isRefusal(e) && session.token() === token) session.lock(refusedSession)
  }
  return undefined
}

/** A link may name a namespace below the token's own, where the token may not look itself up. */
function identifyFrom(token: string, namespace: string): Promise<Identity> {
  const [parent] = parentsOf(namespace)
  return identify(token, namespace).catch((e) => (parent !== undefined && (isForbidden(e) || isMissing(e)) ? identifyFrom(token, parent) : Promise.reject(e)))
}

async function identify(token: string, namespace: string): Promise<Identity> {
  const { data } = await read('auth/token/lookup-self', { token, namespace, timeout })
  return {
    token,
    accessor: data.accessor,
    entity: data.entity_id,
    name: data.display_name || 'token',
    metadata: data.meta,
    path: data.path,
    home: data.namespace_path.replace(/\/$/, ''),
    renewable: data.renewable ?? false,
    ttl: data.ttl,
    policies: [...new Set([...data.policies, ...(data.identity_policies ?? [])])],
    expires: data.expire_time ? Date.parse(data.expire_time) : undefined,
  }
}

/** Signs in at an auth method: `path` is below auth/, such as userpass/login/ada. */
export async function signIn(path: string, body: Record<string, unknown>, where: Where, prove: Prove, certificate = false) {
  const { auth } = await write(`auth/${path}`, body, { token: '', namespace: where.namespace, certificate })
  if (!auth) throw new Error('The server accepted the sign-in but returned no token. Check the configuration of the auth method.')
  await adoptWithRetry(await tokenOf(auth, where.namespace, prove), where)
}

/** Renews the session's token, for as long as it was given before. One that was given for a certificate is renewed for that alone. */
export async function renew(who: Identity) {
  const { auth } = await write('auth/token/renew-self', {}, { token: who.token, namespace: who.home, certificate: true, timeout })
  if (auth) session.update({ ...who, ttl: auth.lease_duration, renewable: auth.renewable, expires: now() + auth.lease_duration * 1000 })
}

/** Cleanups that need the token after a sign-out. They can delay its revocation only briefly. */
export const beforeRevoke = new Set<() => Promise<unknown>>()

const unconfirmedSignOut = 'You are signed out here, but your token may still be valid. Keep this tab open to finish signing out when the server responds.'

export const isPasted = (who: Identity) => who.path.startsWith('auth/token/')

/** Signs out at once. A token from a login is revoked as soon as the server responds. A pasted one is its owner's to keep. */
export async function leave() {
  const state = session.now()
  const held = session.held()
  const known = state.kind === 'in' ? state.who : undefined
  session.signOut()
  if (!held) return

  const slowTimer = setTimeout(() => session.setReason(unconfirmedSignOut), slowAfter)
  do {
    try {
      await revokeLogin(known ?? (await identifyFrom(held.token, held.namespace)))
      break
    } catch (e) {
      if (!isOutage(e)) break
      session.setReason(unconfirmedSignOut)
      await sleep(retryDelay)
    }
  } while (session.token() !== held.token) // the user may sign in with it again

  clearTimeout(slowTimer)
  session.setReason(undefined)
}

async function revokeLogin(who: Identity) {
  if (isPasted(who)) return

  const cleanups = Promise.allSettled([...beforeRevoke].map((cleanUp) => cleanUp()))
  await Promise.race([cleanups, sleep(slowAfter)])
  await write('auth/token/revoke-self', {}, { token: who.token, namespace: who.home, timeout })
}

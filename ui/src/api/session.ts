import { namespacePath } from './namespace'
import { listen, mayShare, tell } from './tabs'

// The session's token is in this module's memory, and in sessionStorage so that it survives a reload. Browsers write sessionStorage to
// their profile on disk. With "Only this tab", the token is in memory only. Nothing else in this UI stores a secret.

export interface Identity {
  token: string
  accessor: string
  /** Empty for a token that belongs to no entity. */
  entity: string
  name: string
  metadata?: Record<string, string> | null
  policies: string[]
  path: string
  /** The namespace that the token is of, without slashes around it; '' is the root. It may enter those below. */
  home: string
  renewable: boolean
  /** Milliseconds since 1970, by the server's clock; undefined: it does not expire. */
  expires?: number
  /** Seconds that it was given last. */
  ttl: number
}

/** out: nobody. in: someone. locked: someone who has to sign in again, over the page that stays as it is. */
export type State = { kind: 'out'; reason?: string } | { kind: 'in'; who: Identity } | { kind: 'locked'; who: Identity; reason: string }

const storageKey = 'strongroom.session'
const homeKey = 'strongroom.home'

class Session {
  private state: State = { kind: 'out' }
  private listeners = new Set<() => void>()
  private waiting: { since: string; go: () => void; stop: (e: Error) => void }[] = []
  private space = ''
  private requests = new AbortController()

  constructor() {
    listen((m) => {
      const state = this.state
      if (state.kind !== 'in' || !this.isKept()) return
      if (m.kind === 'ask') tell({ kind: 'have', token: state.who.token, namespace: state.who.home })
      if (m.kind === 'ended' && m.token === state.who.token) this.lock('You signed out in another tab.')
    })
  }

  subscribe = (tell: () => void) => {
    this.listeners.add(tell)
    return () => {
      this.listeners.delete(tell)
    }
  }
  now = () => this.state
  token = () => (this.state.kind === 'in' ? this.state.who.token : '')
  namespace = () => this.space
  home = () => (this.state.kind === 'out' ? '' : this.state.who.home)

  /** Identifies the user across sign-ins. Tokens without an entity are one user if they have the same origin and policies. */
  user() {
    const who = this.state.kind === 'out' ? undefined : this.state.who
    return who ? who.entity || `${who.home} ${who.path} ${who.name} ${who.policies.join()}` : ''
  }

  private change(to: State) {
    this.state = to
    for (const tell of this.listeners) tell()
  }

  /** The signal of requests in the current namespace. */
  signal = () => this.requests.signal

  /** Fails all requests until the next `setNamespace`, so that an action of several requests cannot continue in another namespace. */
  cancelRequests() {
    this.requests.abort(new Error('The action stopped because you switched to another namespace.'))
  }

  /** Pages do not call this: they navigate to a URL with `namespace`. */
  setNamespace(path: string) {
    this.space = namespacePath(path)
    if (this.requests.signal.aborted) this.requests = new AbortController()
    for (const tell of this.listeners) tell()
  }

  signIn(who: Identity, keep: boolean) {
    if (keep) sessionStorage.setItem(storageKey, who.token)
    else sessionStorage.removeItem(storageKey)
    if (keep) sessionStorage.setItem(homeKey, who.home)
    if (keep) mayShare(true)
    this.change({ kind: 'in', who })
    for (const w of this.waiting.splice(0)) w.go()
  }

  /** What is known of the same token changed, as by a renewal. */
  update(who: Identity) {
    if (this.state.kind === 'in' && this.state.who.token === who.token) this.change({ kind: 'in', who })
  }

  signOut(reason?: string) {
    if (this.state.kind === 'in' && this.isKept()) {
      mayShare(false)
      tell({ kind: 'ended', token: this.state.who.token })
    }
    sessionStorage.removeItem(storageKey)
    sessionStorage.removeItem(homeKey)
    this.change({ kind: 'out', reason })
    for (const w of this.waiting.splice(0)) w.stop(new Error('You signed out before this action finished.'))
  }

  /** Forgets the token and asks for another, over the page. */
  lock(reason: string) {
    if (this.state.kind !== 'in') return
    sessionStorage.removeItem(storageKey)
    this.change({ kind: 'locked', who: { ...this.state.who, token: '' }, reason })
  }

  /** Resolves when the session has another token than `gone`, which the server refused. */
  replaced(gone: string): Promise<void> {
    if (this.state.kind === 'in' && this.state.who.token !== gone) return Promise.resolve()
    this.lock('Your session has ended: its token expired or was revoked.')
    return new Promise((go, stop) => this.waiting.push({ since: gone, go, stop }))
  }

  /** The token that a reload of this tab left behind. */
  kept = () => sessionStorage.getItem(storageKey)
  /** The namespace of that token. The URL may name one that the token cannot enter. */
  keptHome = () => sessionStorage.getItem(homeKey) ?? this.space
  isKept = () => sessionStorage.getItem(storageKey) !== null
}

export const session = new Session()

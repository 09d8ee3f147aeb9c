import { session } from '../../api/session'
import type { Kv } from './kv'

// The paths of the secrets that were opened in this tab, for each namespace.
const prefix = 'strongroom.recent'
const key = () => prefix + (session.namespace() && `:${session.namespace()}`)
const most = 8

export interface Recent {
  mount: string
  path: string
}

export function recent(): Recent[] {
  try {
    return JSON.parse(sessionStorage.getItem(key()) ?? '[]') as Recent[]
  } catch {
    return []
  }
}

export function seen(kv: Kv, path: string) {
  const others = recent().filter((r) => r.mount !== kv.mount || r.path !== path)
  sessionStorage.setItem(key(), JSON.stringify([{ mount: kv.mount, path }, ...others].slice(0, most)))
}

export function forget() {
  for (const name of Object.keys(sessionStorage)) if (name.startsWith(prefix)) sessionStorage.removeItem(name)
}

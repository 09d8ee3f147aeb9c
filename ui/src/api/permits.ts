import type { Reads } from './generated'

// A request that can destroy data does not compile without a permit. Permits exist only as types: kit/Confirm and api/records issue them,
// and permits.test.ts checks that no other file does.

declare const permit: unique symbol
/** The user confirmed this request in a dialog. */
export interface Confirmed {
  readonly [permit]: 'confirmed'
}
/** The name was checked just now: it is free for a new record, or belongs to the record that the user is editing. */
export interface Checked {
  readonly [permit]: 'checked'
}

const verbs = ['delete', 'destroy', 'merge', 'remount', 'remove', 'replace', 'restore', 'revoke', 'rotate', 'seal', 'step-down', 'tidy', 'trim'] as const

/** Whether a write to a path of the OpenAPI document, such as "keys/{name}/trim", needs a confirmation. */
export const isDestructive = (path: string) => verbs.some((verb) => new RegExp(`(^|[/-])${verb}`).test(path))
type Destructive = `${string}${'/' | '-'}${(typeof verbs)[number]}${string}` | `sys/storage/raft/snapshot${'' | '-force' | '-import'}`

/** Writes that create a record, or overwrite the one that has the name. */
type Upsert = (keyof Reads & `${string}}`) | `identity/${'entity' | 'group'}${'' | '-alias'}`

/** Signing out and checking a code lose nothing. The server refuses a mount path that is in use, and a secret whose version has changed. */
type Exempt = 'auth/token/revoke-self' | `sys/${'mounts' | 'auth'}/{path}` | 'kv-v2/data/{path}' | 'totp/code/{name}'

/** The permit that a write to the path K of the OpenAPI document requires; never if it requires none. */
export type PermitFor<K> = K extends Exempt ? never : K extends Destructive ? Confirmed : K extends Upsert ? Checked : never

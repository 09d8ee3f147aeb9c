import type { Formed } from '../../api/answers'
import { perform, remove, writeFields } from '../../api/client'
import { isDestructive } from '../../api/permits'
import { find, NameTaken } from '../../api/records'
import { replacement } from '../../kit/fields'
import type { Guard } from '../../kit/guard'
import type { EditedForm } from '../../kit/useEdits'

// Sends the writes and deletions of forms that are generated from the OpenAPI document, with the checks that each needs.

export interface Target {
  /** The engine's type. */
  type: string
  mount: string
  /** The path in the OpenAPI document: "roles/{role}". */
  pattern: string
  /** The same with the user's input: "roles/web". */
  path: string
  /** A write to it replaces a record. */
  stores: boolean
}

const totpKey =
  'The key’s shared secret will be lost. Only a snapshot or an export of the whole cluster can bring it back. Authenticator apps that use this key must be set up again.'

/** What a confirmation says is lost, by action, engine type and pattern. */
const losses: Record<string, string> = {
  'Delete ssh config/ca':
    'The private key of the CA is deleted. Only a snapshot or an export of the whole cluster can bring it back. Hosts that trust this CA will refuse certificates from a new CA.',
  'Replace ssh config/ca': 'A new key would replace the private key of the CA. The server refuses a new key until you delete the current CA.',
  'Delete ssh config/zeroaddress':
    'The roles in this list no longer accept every IP address. Each of these roles then accepts only the addresses in its own CIDR list.',
  'Delete ssh roles/{role}': 'The role no longer signs keys or issues passwords. Certificates that the role has signed stay valid until they expire.',
  'Delete totp keys/{name}': totpKey,
  'Replace totp keys/{name}': totpKey,
}

const general: Record<string, string> = {
  Delete: 'The data at this path will be deleted.',
  Replace: 'The fields that you changed are overwritten. Any secret fields that cannot be read back lose their stored values.',
}

const nameOf = ({ pattern, path }: Target) => (pattern.endsWith('}') ? path.slice(path.lastIndexOf('/') + 1) : '')

function confirm(guard: Guard, action: string, target: Target) {
  const loss = losses[`${action} ${target.type} ${target.pattern}`] ?? general[action] ?? 'This request may delete or replace data.'
  return guard.confirm({
    title: `${action} ${target.mount}${target.path}?`,
    text: `${loss} This cannot be undone.`,
    action,
    typed: nameOf(target) || target.path,
  })
}

export const sendDelete = async (guard: Guard, target: Target) => remove(target.mount + target.path, await confirm(guard, 'Delete', target))

/** Replaces the record that the user has loaded into the form. */
export async function sendReplace(guard: Guard, target: Target, form: EditedForm, refresh: () => Promise<unknown>) {
  const at = target.mount + target.path
  const confirmed = await confirm(guard, 'Replace', target)
  return form.save(guard, { path: at, send: (changes, _, current) => writeFields(at, replacement(form.props.schema, current, changes), confirmed), refresh })
}

/** Sends any other write. It never replaces a record. */
export async function sendWrite(guard: Guard, target: Target, body: Formed) {
  const at = target.mount + target.path
  if (isDestructive(target.pattern)) return writeFields(at, body, await confirm(guard, 'Write', target))
  if (!target.stores) return perform(at, body)
  const name = nameOf(target)
  const record = name ? { under: at.slice(0, -name.length), name } : { name: target.path, exists: async () => !!(await find(at)) }
  try {
    return await guard.create({ kind: 'entry', ...record }, (checked) => writeFields(at, body, checked))
  } catch (e) {
    if (!(e instanceof NameTaken)) throw e
    throw new Error(`${name ? 'This name is taken: ' : ''}${at} already exists, and was not changed. To change it, first choose “Load current values”.`)
  }
}

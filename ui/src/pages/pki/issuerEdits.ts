import type { Formed } from '../../api/answers'
import { patchFields, writeFields } from '../../api/client'
import { reread } from '../../api/records'
import type { Schema } from '../../api/schema'
import { useGrants } from '../../api/useGrants'
import { replacement, toBody } from '../../kit/fields'

const settingNames = `issuer_name leaf_not_after_behavior manual_chain usage revocation_signature_algorithm enable_aia_url_templating
  issuing_certificates crl_distribution_points delta_crl_distribution_points ocsp_servers`.split(/\s+/)
/** The settings of an issuer. Renaming must also work for a token that is denied the OpenAPI document. */
const schema: Schema = { properties: Object.fromEntries(settingNames.map((name) => [name, {}])) }

export const renaming = (name: string) => toBody(schema, { issuer_name: name.trim() }, { issuer_name: 'cleared if empty' })

export type SaveIssuer = (id: string, changes: Formed) => Promise<unknown>

/** A write resets any setting that it omits, so this function sends the current settings along with the changes. */
async function rewrite(path: string, changes: Formed) {
  const { current, checked } = await reread(path)
  return writeFields(path, replacement(schema, current, changes), checked)
}

/** Returns a function that changes some settings of an issuer, or undefined if the token may not. Without `id`, it is for a new issuer. */
export function useSaveIssuer(mount: string, id = 'new'): SaveIssuer | undefined {
  const path = `issuer/${id}`
  const may = useGrants(mount, [path])
  if (may?.(path, 'patch')) return (target, changes) => patchFields(`${mount}issuer/${target}`, changes)
  if (may?.(path, 'update') && may(path, 'read')) return (target, changes) => rewrite(`${mount}issuer/${target}`, changes)
  return undefined
}

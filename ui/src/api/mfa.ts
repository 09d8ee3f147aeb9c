import { write } from './client'
import { ApiError } from './errors'

/** What a login needs before there is a token: of each constraint, one method. */
export interface Needs {
  mfa_request_id: string
  mfa_constraints: Record<string, { any: { type: string; id: string; name?: string; self_enrollment_enabled?: boolean }[] }>
}
/** Has the reader prove a second factor, and returns the login's token. */
export type Prove = (needs: Needs, namespace: string) => Promise<string>

/** The token of a login, for which a second factor may have to be proved first. */
export async function tokenOf(auth: { client_token: string; mfa_requirement?: unknown }, namespace: string, prove: Prove): Promise<string> {
  return auth.mfa_requirement ? prove(auth.mfa_requirement as Needs, namespace) : auth.client_token
}

/** Makes the secret of a reader who has none yet: `barcode` is a QR code for their app, a PNG in base64. */
export async function enrol(needs: Needs, namespace: string, method: string): Promise<{ barcode: string; url: string }> {
  const body = { mfa_request_id: needs.mfa_request_id, mfa_method_id: method }
  return (await write<{ barcode: string; url: string }>('identity/mfa/method/totp/self-enroll', body, { token: '', namespace })).data
}

/** Sends codes, by the ID of their method. */
export async function validate(needs: Needs, namespace: string, codes: Record<string, string>): Promise<string> {
  const payload = Object.fromEntries(Object.entries(codes).map(([id, code]) => [id, [code]]))
  const body = { mfa_request_id: needs.mfa_request_id, mfa_payload: payload }
  const { auth } = await write('sys/mfa/validate', body, { token: '', namespace }).catch(withoutMfaPrefix)
  if (auth) return auth.client_token
  throw new Error('The server accepted the code but returned no token.')
}

/** Rethrows an error. A refused code is a 403 whose text gives the reason, so it must not read as a denial by policy. */
export function withoutMfaPrefix(e: unknown, prefix = ''): never {
  throw e instanceof ApiError && e.status === 403 && !e.message.includes('permission denied') ? new Error(e.message.replace(/^login MFA: /, prefix)) : e
}

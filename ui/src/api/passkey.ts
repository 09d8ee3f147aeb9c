import { write } from './client'
import type { Needs } from './mfa'

/** What the browser is asked for, as the server writes it. */
export type Question = PublicKeyCredentialCreationOptionsJSON | PublicKeyCredentialRequestOptionsJSON

/** Has the reader use a passkey for a login, or make one, and returns the browser's answer for `validate`. Each answer is good once. */
export async function passkey(needs: Needs, namespace: string, method: string, make: boolean): Promise<string> {
  const body = { mfa_request_id: needs.mfa_request_id, mfa_method_id: method }
  const path = `identity/mfa/method/webauthn/${make ? 'self-enroll' : 'challenge'}`
  return ask((await write<{ publicKey: Question }>(path, body, { token: '', namespace })).data.publicKey, make)
}

/** Has the browser answer. Errors are for the reader. */
export async function ask(question: Question, make: boolean): Promise<string> {
  if (!window.isSecureContext) throw new Error('Passkeys require HTTPS. Open this page at an https:// address.')
  if (!window.PublicKeyCredential?.parseCreationOptionsFromJSON) throw new Error('This browser is too old for passkeys. Update it, or use another browser.')
  try {
    const answer = make
      ? await navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(question as PublicKeyCredentialCreationOptionsJSON) })
      : await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(question as PublicKeyCredentialRequestOptionsJSON) })
    return JSON.stringify(answer)
  } catch (e) {
    throw new Error(said(e))
  }
}

/** Browsers do not say more, so that no page learns which passkeys someone has. */
function said(e: unknown) {
  const name = e instanceof DOMException ? e.name : ''
  if (name === 'NotAllowedError') return 'The browser did not return a passkey: the dialog was closed or timed out. Try again.'
  if (name === 'InvalidStateError') return 'This device already has a passkey for your account.'
  if (name === 'SecurityError') return `Passkeys are not enabled for ${location.origin}. An administrator must add this origin to the passkey MFA method.`
  return `The browser could not use a passkey: ${e instanceof Error ? e.message : e}`
}

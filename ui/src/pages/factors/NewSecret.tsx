import type { MfaEnrolment } from '../../api/generated'
import { CopyButton } from '../../kit'

export const secretOf = (enrolment: MfaEnrolment) => new URL(enrolment.url).searchParams.get('secret') ?? ''

/** The secret for a user's authenticator app, as a QR code and to copy. */
export function NewSecret({ enrolment }: { enrolment: MfaEnrolment }) {
  return (
    <div className="stack-s">
      <p>{enrolment.barcode ? 'Scan this with your authenticator app' : 'Add the secret to your authenticator app'}, then type the code that it shows.</p>
      {enrolment.barcode && (
        <img className="qr-code" src={`data:image/png;base64,${enrolment.barcode}`} alt="QR code for your authenticator app" width={200} height={200} />
      )}
      <div>
        <CopyButton text={secretOf(enrolment)} what="The secret" secret label={enrolment.barcode ? 'Copy the secret instead' : 'Copy the secret'} />
      </div>
    </div>
  )
}

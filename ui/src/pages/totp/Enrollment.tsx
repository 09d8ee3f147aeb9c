import type { TotpMade } from '../../api/generated'
import { Button, Note } from '../../kit'
import { Hidden } from '../../kit/Hidden'
import { Card, Facts } from '../../kit/parts'
import '../secrets/requests.css'
import './totp.css'

/** The QR code and secret of a generated key. The server never returns them again. */
export function Enrollment({ of: { barcode, url }, onDone }: { of: TotpMade; onDone: () => void }) {
  const secret = new URLSearchParams(url.slice(url.lastIndexOf('?'))).get('secret') ?? ''
  return (
    <Card title="Scan with an authenticator app">
      <div className="totp-enroll">
        {barcode && <img className="barcode" src={`data:image/png;base64,${barcode}`} alt="QR code" />}
        <div className="stack">
          <Note kind="warn">The QR code and the secret are shown only once. Anyone who has either one can generate this key’s one-time codes.</Note>
          <Facts
            of={[
              ['Secret', <Hidden text={secret} what="secret" once />],
              ['URL', <Hidden text={url} what="URL" />],
            ]}
          />
          <div>
            <Button look="primary" onPress={onDone}>
              Done
            </Button>
          </div>
        </div>
      </div>
    </Card>
  )
}

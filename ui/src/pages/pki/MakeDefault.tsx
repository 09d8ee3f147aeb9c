import { useState } from 'react'
import { writeIn } from '../../api/client'
import { now } from '../../api/clock'
import { useMay } from '../../api/queries'
import { Button, Confirm, toast } from '../../kit'
import { type Issuer, useRefresh } from './pki'

/** A button that makes an issuer the default. It shows only for an issuer that could sign. */
export function MakeDefault({ mount, issuer, small }: { mount: string; issuer: Issuer; small?: boolean }) {
  const refresh = useRefresh(mount)
  const may = useMay(`${mount}config/issuers`, 'update')
  const [asking, ask] = useState(false)
  const run = async () => {
    await writeIn('pki', mount, 'config/issuers', { default: issuer.id })
    await refresh()
    toast(`${issuer.label} is now the default issuer.`)
  }
  if (!may || issuer.is_default || !issuer.key_id || Date.parse(issuer.not_after) < now()) return null
  return (
    <>
      <Button small={small} onPress={() => ask(true)}>
        Make default…
      </Button>
      {asking && (
        <Confirm title={`Make ${issuer.label} the default issuer?`} action="Make default" look="primary" run={run} onClose={() => ask(false)}>
          Roles that use the default issuer switch to this issuer immediately. Clients that do not trust this issuer will reject new certificates.
        </Confirm>
      )}
    </>
  )
}

import type { Formed } from '../../api/answers'
import { writeIn } from '../../api/client'
import type { Fields } from '../../api/records'
import type { May } from '../../api/useGrants'
import { toast } from '../../kit'
import type { Guard, Question } from '../../kit/guard'
import { Card } from '../../kit/parts'
import type { Values } from '../../kit/SchemaForm'
import { ConfigCard } from './ConfigCard'
import { tidyHints } from './configHints'
import { useRefresh } from './pki'
import { RequestForm, types } from './RequestForm'
import { TidyStatus } from './TidyStatus'

const targets = { tidy_cert_store: 'certificates', tidy_revoked_certs: 'revocations', tidy_expired_issuers: 'issuers' }

/** What a form or a record selects for deletion: "certificates and revocations". */
function selected(fields: object) {
  const names = Object.entries(targets).filter(([field]) => String((fields as Fields)[field]) === 'true')
  return new Intl.ListFormat('en').format(names.map(([, name]) => name))
}

function confirmSchedule(values: Values, stored: Fields): Question | undefined {
  const what = selected(values)
  if (values.enabled !== 'true' || !what || (stored.enabled && what === selected(stored))) return undefined
  return { title: 'Tidy automatically?', text: `Each run deletes expired ${what}. This cannot be undone.`, action: 'Tidy automatically' }
}

export function TidyTab({ mount, may }: { mount: string; may: May }) {
  return (
    <div className="stack">
      {may('tidy-status', 'read') && <TidyStatus mount={mount} mayCancel={may('tidy-cancel', 'update')} />}
      {may('tidy', 'update') && <RunTidy mount={mount} />}
      {may('config/auto-tidy', 'read') && (
        <ConfigCard
          mount={mount}
          path="config/auto-tidy"
          title="Auto-tidy"
          hints={tidyHints}
          first={['enabled', 'interval_duration', 'tidy_cert_store', 'tidy_revoked_certs']}
          confirm={confirmSchedule}
        />
      )}
    </div>
  )
}

function RunTidy({ mount }: { mount: string }) {
  const refresh = useRefresh(mount)
  const send = async (body: Formed, guard: Guard) => {
    const what = selected(body)
    if (!what) throw new Error('Select what to delete.')
    const confirmed = await guard.confirm({ title: `Delete expired ${what}?`, text: 'Unexpired entries are kept. This cannot be undone.', action: 'Tidy' })
    const { warnings } = await writeIn('pki', mount, 'tidy', body, confirmed)
    await refresh()
    toast(warnings?.some((text) => text.includes('still running')) ? 'A tidy is already running, so no new one was started.' : 'Tidy started.')
  }
  return (
    <Card title="Tidy now" about="Expired certificates stay in storage until a tidy operation deletes them. The operation runs in the background.">
      <RequestForm
        mount={mount}
        route="tidy"
        action="Tidy…"
        hints={tidyHints}
        first={{ tidy_cert_store: types.boolean, tidy_revoked_certs: types.boolean, safety_buffer: types.duration }}
        propose={() => ({ tidy_cert_store: 'true', tidy_revoked_certs: 'true', safety_buffer: '3d', issuer_safety_buffer: '365d' })}
        send={send}
      />
    </Card>
  )
}

import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, write } from '../../api/client'
import type { MfaapiOwnAuthenticator, MfaEnrolment } from '../../api/generated'
import { withoutMfaPrefix } from '../../api/mfa'
import { Badge, Button, Dialog, Problem, Table, TextField, toast } from '../../kit'
import { ActForm, Card, Loaded } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { NewSecret, secretOf } from '../factors/NewSecret'
import { rowsOf } from './own'

type App = MfaapiOwnAuthenticator & { id: string }
const label = (app: App) => (app.name ? `${app.issuer} (${app.name})` : app.issuer)
const queryKey = ['account', 'authenticators']

/** The user's authenticator apps, and the TOTP methods for which they may set one up. */
export function Authenticators({ namespace }: { namespace: string }) {
  const found = useQuery({ queryKey, queryFn: ({ signal }) => rowsOf(read('identity/mfa/authenticators', { query: { list: true }, namespace, signal })) })
  const [setup, setSetup] = useState<{ app: App; enrolment: MfaEnrolment }>()
  const act = useAct()
  const begin = async (app: App) => {
    const response = await write(`identity/mfa/authenticators/${app.id}`, {}, { namespace })
    if (response) setSetup({ app, enrolment: response.data })
  }
  const action = (app: App) =>
    app.enable_self_enrollment ? (
      <Button small busy={act.busy} onPress={() => void act.run(() => begin(app))}>
        {app.enrolled ? 'Replace…' : 'Set up…'}
      </Button>
    ) : (
      <span className="small muted">An administrator can replace this app’s secret.</span>
    )
  return (
    <Card title="Authenticator apps" flush={!!found.data?.length}>
      <Loaded of={found}>
        {(apps) => (
          <Table
            label="Authenticator apps"
            rows={apps}
            id={(app) => app.id}
            empty={<p className="muted">You have no authenticator app. An administrator can enable authenticator apps on the “Second factors” page.</p>}
            columns={[
              { head: 'Name in the app', cell: (app) => <span className="break">{label(app)}</span> },
              { head: 'Status', cell: (app) => <Badge kind={app.enrolled ? 'good' : undefined}>{app.enrolled ? 'set up' : 'not set up'}</Badge> },
              { head: 'Actions', hideHead: true, right: true, cell: action },
            ]}
          />
        )}
      </Loaded>
      {act.problem !== undefined && <Problem error={act.problem} />}
      {setup && (
        <Setup
          {...setup}
          current={setup.app.enrolled ? setup.app : found.data?.find((app) => app.enrolled)}
          namespace={namespace}
          onClose={() => setSetup(undefined)}
        />
      )}
    </Card>
  )
}

/** `current` is the app whose code proves that the user is not a thief of the token. */
function Setup({ app, enrolment, current, namespace, onClose }: { app: App; enrolment: MfaEnrolment; current?: App; namespace: string; onClose: () => void }) {
  const client = useQueryClient()
  const [code, setCode] = useState('')
  const [currentCode, setCurrentCode] = useState('')
  const save = async () => {
    const body = { secret: secretOf(enrolment), code, current_code: currentCode, current_method_id: current?.id }
    await write(`identity/mfa/authenticators/${app.id}`, body, { namespace }).catch((e) => withoutMfaPrefix(e, current && 'Your current app: '))
    await client.invalidateQueries({ queryKey })
    toast(app.enrolled ? 'Authenticator app replaced. The old codes no longer work.' : 'Authenticator app set up.')
    onClose()
  }
  return (
    <Dialog title={app.enrolled ? 'Replace your authenticator app' : 'Set up an authenticator app'} onClose={onClose}>
      <ActForm action={app.enrolled ? 'Replace' : 'Set up'} cancel={onClose} disabled={!code || (!!current && !currentCode)} onSubmit={save}>
        <NewSecret enrolment={enrolment} />
        <TextField label="Code from the new app" value={code} onChange={setCode} inputMode="numeric" code autoFocus />
        {current && (
          <TextField
            label="Code from your current app"
            hint={`The code that your app shows for ${label(current)}. This code confirms your identity.`}
            value={currentCode}
            onChange={setCurrentCode}
            inputMode="numeric"
            code
          />
        )}
        {!app.enrolled && <p className="small muted">You are asked for a code at sign-in only if an administrator requires it.</p>}
      </ActForm>
    </Dialog>
  )
}

import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { PkiAcmeInfo } from '../../api/generated'
import { useMay } from '../../api/queries'
import { withHints } from '../../api/schema'
import type { May } from '../../api/useGrants'
import { Note, TextField } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm, Card, Snippet } from '../../kit/parts'
import { SchemaForm } from '../../kit/SchemaForm'
import { shellQuote } from '../../kit/shell'
import { useEdits } from '../../kit/useEdits'
import { useCommands } from '../engines/commands'
import { acmeHeaders, allowAcmeHeaders } from './acme'
import { acmeHints } from './configHints'
import { issuers, useRefresh } from './pki'

const about =
  'certbot, Caddy, Traefik and cert-manager can get and renew certificates without a token. Instead, these ACME clients prove that they control the requested names.'
const policies = { properties: { eab_policy: { default: 'not-required' }, default_directory_policy: { default: 'sign-verbatim' } } }

interface Props {
  mount: string
  config: PkiAcmeInfo
  /** The engine's URL in config/cluster. Empty if it is not set, or not readable. */
  storedUrl: string
  roles: string[]
  may: May
}

/** Sets up all that ACME needs: the engine's URL, the mount's response headers and the ACME configuration. */
export function EnableAcme(props: Props) {
  const { mount, config, may } = props
  const noIssuer = useQuery(issuers(mount)).data?.every((i) => !i.key_id)
  return (
    <Card title={config.enabled ? 'ACME setup is incomplete' : 'ACME is disabled'} about={about}>
      {config.enabled && <Note kind="warn">Clients cannot use ACME until the engine’s URL is set and the mount allows the ACME response headers.</Note>}
      {noIssuer && <Note kind="warn">This engine has no issuer with a key yet, so orders will fail.</Note>}
      {may('config/acme', 'update') && <Form {...props} />}
    </Card>
  )
}

function Form({ mount, config, storedUrl, roles, may }: Props) {
  const refresh = useRefresh(mount)
  const { base } = useCommands(mount)
  const [url, setUrl] = useState(storedUrl || base)
  const form = useEdits().of(withHints(policies, acmeHints(roles)), config)
  const setsUrl = may('config/cluster', 'read') && may('config/cluster', 'update')
  const enable = async (guard: Guard) => {
    const who = form.props.values.eab_policy === 'not-required' ? 'Anyone who can reach the server' : 'Anyone with an EAB key'
    await guard.confirm({
      title: 'Enable ACME?',
      text: `${who} can get a certificate for a name by proving control of that name.`,
      action: 'Enable',
      look: 'primary',
    })
    if (setsUrl && url.trim() !== storedUrl) await writeIn('pki', mount, 'config/cluster', { path: url.trim() })
    await allowAcmeHeaders(mount)
    await form.save(guard, {
      path: `${mount}config/acme`,
      send: (changes) => writeIn('pki', mount, 'config/acme', { ...changes, enabled: true }),
      refresh,
    })
  }
  return (
    <ActForm action={config.enabled ? 'Complete the setup…' : 'Enable ACME…'} disabled={!url.trim()} onSubmit={enable}>
      {setsUrl && <TextField label="Engine URL" field="path" hint="The URL at which ACME clients reach this engine." value={url} onChange={setUrl} code />}
      <SchemaForm {...form.props} only={Object.keys(policies.properties)} />
      <RemainingSteps mount={mount} url={setsUrl || storedUrl ? undefined : base} />
    </ActForm>
  )
}

/** Says what else enabling changes, or what an administrator must do. `url` is set if the token cannot set the engine's URL. */
function RemainingSteps({ mount, url }: { mount: string; url?: string }) {
  const { vault, write } = useCommands(mount)
  const mayTune = useMay(`sys/mounts/${mount}tune`, 'read', 'update')
  const tune = vault('secrets tune', `${acmeHeaders.map((header) => `-allowed-response-headers=${header}`).join(' ')} ${shellQuote(mount)}`)
  const commands = [url && write('config/cluster', shellQuote(`path=${url}`)), !mayTune && tune].filter(Boolean)
  return (
    <>
      {mayTune && <p className="muted small">Enabling ACME also allows the response headers {acmeHeaders.join(', ')} on this mount.</p>}
      {commands.length > 0 && <Snippet title="An administrator must also run this once" text={commands.join('\n')} />}
    </>
  )
}

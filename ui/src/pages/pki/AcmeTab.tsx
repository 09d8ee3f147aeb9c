import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { PkiAcmeInfo } from '../../api/generated'
import type { May } from '../../api/useGrants'
import { Button, Confirm, Loading, Select, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import { Card, Loaded, Snippet } from '../../kit/parts'
import { useCommands } from '../engines/commands'
import { recordNames } from '../engines/records'
import { acmeStatus, directories } from './acme'
import { ConfigCard } from './ConfigCard'
import { acmeHints } from './configHints'
import { EabKeys } from './EabKeys'
import { EnableAcme } from './EnableAcme'
import { KeySnippet } from './KeySnippet'
import { certbotCommand, type KeySpec, keyFor } from './keyCommands'
import { settings, useRefresh } from './pki'

export function AcmeTab({ mount, may }: { mount: string; may: May }) {
  const status = useFresh({ ...acmeStatus(mount), enabled: may('config/acme', 'read') })
  const cluster = useQuery({ ...settings(mount, 'config/cluster'), enabled: may('config/cluster', 'read') })
  const roles = useQuery({ ...recordNames(mount, 'roles'), enabled: may('roles/', 'list') }).data ?? []
  const url = String(cluster.data?.path ?? '')
  if (cluster.isLoading) return <Loading />
  if (!may('config/acme', 'read')) return <Directory mount={mount} url={url} roles={roles} may={may} />
  return (
    <Loaded of={status}>
      {({ config, incomplete }) =>
        !config.enabled || incomplete ? (
          <EnableAcme mount={mount} config={config} storedUrl={url} roles={roles} may={may} />
        ) : (
          <div className="stack">
            <Directory mount={mount} url={url} roles={roles} config={config} may={may} />
            <ConfigCard
              mount={mount}
              path="config/acme"
              title="ACME settings"
              hints={acmeHints(roles)}
              first={['eab_policy', 'default_directory_policy', 'allowed_roles', 'challenge_permitted_ip_ranges']}
              skip={['enabled']}
              confirm={(values, stored) =>
                values.eab_policy === 'not-required' && stored.eab_policy !== 'not-required'
                  ? {
                      title: 'Let anyone register?',
                      text: 'Anyone who can reach the server can get a certificate for a name by proving control of that name.',
                      action: 'Save',
                    }
                  : undefined
              }
            />
          </div>
        )
      }
    </Loaded>
  )
}

/** The URL of a directory, and its EAB keys. `url` is the engine's URL, if the token may read it. */
function Directory({ mount, url, roles, config, may }: { mount: string; url: string; roles: string[]; config?: PkiAcmeInfo; may: May }) {
  const { base } = useCommands(mount)
  const all = directories(config, roles)
  const [chosen, choose] = useState<string>()
  const { value: directory, role = '' } = all.find((d) => d.value === chosen) ?? all[0] ?? {}
  const directoryUrl = `${url || base}/${directory}/directory`
  const needsEab = !!config && config.eab_policy !== 'not-required'
  const acceptsAnyKey = !!config && role === ''
  const certbot = (key: KeySpec) => certbotCommand(key, directoryUrl, needsEab)
  return (
    <div className="stack">
      <Card title={config ? 'ACME is enabled' : 'ACME'} actions={config && may('config/acme', 'update') && <Disable mount={mount} />}>
        {directory ? (
          <>
            {all.length > 1 && (
              <div className="form-grid">
                <Select label="Directory" value={directory} onChange={choose} options={all} />
              </div>
            )}
            <Snippet title="Directory URL" text={directoryUrl} />
            {acceptsAnyKey ? (
              <Snippet title="Example with certbot" text={certbot(keyFor({ key_type: 'any' }))} />
            ) : (
              <KeySnippet mount={mount} role={role} title="Example with certbot" command={certbot} />
            )}
          </>
        ) : (
          <p className="muted">The default directory is disabled. Each allowed role has a directory at roles/NAME/acme/directory.</p>
        )}
      </Card>
      {directory && <EabKeys mount={mount} directory={directory} />}
    </div>
  )
}

function Disable({ mount }: { mount: string }) {
  const refresh = useRefresh(mount)
  const [asking, ask] = useState(false)
  const run = async () => {
    await writeIn('pki', mount, 'config/acme', { enabled: false })
    await refresh()
    toast('ACME disabled.')
  }
  return (
    <>
      <Button small onPress={() => ask(true)}>
        Disable…
      </Button>
      {asking && (
        <Confirm title="Disable ACME?" action="Disable" run={run} onClose={() => ask(false)}>
          ACME clients will no longer be able to renew their certificates. The ACME accounts and settings are kept.
        </Confirm>
      )}
    </>
  )
}

import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useMay } from '../../api/queries'
import { find } from '../../api/records'
import { PageHead } from '../../kit'
import { ConfigForm } from '../../kit/ConfigForm'
import { useFresh } from '../../kit/Fresh'
import { Card, Facts, Loaded } from '../../kit/parts'
import { words } from '../../kit/SchemaForm'
import { Described } from '../../kit/Settings'
import { shellQuote } from '../../kit/shell'
import { EngineTrail } from './RecordPage'
import { engineKey, pageLink } from './records'

/** The record at `config`; null if the engine is not configured. */
export const useEngineConfig = (mount: string, enabled = true) =>
  useFresh({
    queryKey: [...engineKey(mount), 'configuration'],
    queryFn: async () => (await find(`${mount}config`)) ?? null,
    enabled,
  })

/** The main `fields` of the configuration, with a link to its form. `unset` is shown if there is none. */
export function ConfigSummary({ mount, fields, unset }: { mount: string; fields: string[]; unset: string }) {
  const may = useMay(`${mount}config`, 'read')
  const found = useEngineConfig(mount, may)
  if (!may) return null
  return (
    <Card
      title="Configuration"
      actions={
        <Link className="button small" {...pageLink(mount, 'config')}>
          Configure
        </Link>
      }
    >
      <Loaded of={found}>
        {(config) =>
          config && fields.some((f) => config[f]) ? (
            <Facts of={fields.map((f) => [words(f), !!config[f] && <code className="break">{String(config[f])}</code>])} />
          ) : (
            <p className="muted">{unset}</p>
          )
        }
      </Loaded>
    </Card>
  )
}

/** The form of the configuration. Its `first` fields are shown at once. */
export function ConfigPage({ mount, about, first, actions }: { mount: string; about: string; first: string[]; actions?: ReactNode }) {
  const path = `${mount}config`
  const found = useEngineConfig(mount)
  return (
    <div>
      <PageHead above={<EngineTrail mount={mount} />} title="Configuration" about={about}>
        {found.data && actions}
      </PageHead>
      <Loaded of={found}>
        {(stored) => (
          <Described at={`/${path}`} command={`vault write ${shellQuote(path)} …`}>
            {(schema) => <ConfigForm of="engine" path={path} queryKey={engineKey(mount)} schema={schema} stored={stored} first={first} merges />}
          </Described>
        )}
      </Loaded>
    </div>
  )
}

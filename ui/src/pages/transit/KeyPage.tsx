import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { remove, writeIn } from '../../api/client'
import { isMissing } from '../../api/errors'
import type { Confirmed } from '../../api/permits'
import { type May, useGrants } from '../../api/useGrants'
import { Badge, Button, Confirm, Empty, Loading, PageHead, Problem, toast } from '../../kit'
import { Tabs, Trail } from '../../kit/parts'
import { overviewLink } from '../engines/records'
import { KeyConfig } from './KeyConfig'
import { operationPaths, usableOperations } from './operations'
import { type Key, key } from './transit'
import { Use } from './Use'
import { Versions } from './Versions'

/** The page of a key. A token that may only use the key gets the forms of its operations, without reading the key. */
export function KeyPage({ mount, name }: { mount: string; name: string }) {
  const path = `keys/${name}`
  const may = useGrants(mount, [path, `${path}/rotate`, `${path}/config`, ...operationPaths(name)])
  const onlyUses = !!may && !may(path, 'read') && (usableOperations(name, may).length > 0 || may(`${path}/rotate`, 'update'))
  const found = useQuery({ ...key(mount, name), enabled: !!may && !onlyUses })
  const info = onlyUses ? undefined : found.data
  if (!may || found.isLoading) return <Loading />
  if (isMissing(found.error))
    return (
      <Empty icon="key" title="There is no such key">
        <p>It may have been deleted.</p>
      </Empty>
    )
  const operations = usableOperations(name, may, info)
  const use = () => <Use mount={mount} name={name} info={info} operations={operations} may={may} />
  const steps = [
    { label: 'Secrets', link: { to: '/secrets' } as const },
    { label: mount, link: overviewLink(mount) },
  ]
  const about = info && (
    <span className="row">
      <Badge>{info.type}</Badge>version {info.latest_version}
    </span>
  )
  return (
    <div>
      <PageHead above={<Trail steps={steps} />} title={name} about={about ?? 'Key'}>
        <Actions mount={mount} name={name} info={info} may={may} />
      </PageHead>
      {found.error && !onlyUses && <Problem error={found.error} retry={() => void found.refetch()} />}
      {info ? (
        <Tabs
          label="About this key"
          tabs={[
            operations.length > 0 && { id: 'use', label: 'Use it', show: use },
            { id: 'versions', label: 'Versions', show: () => <Versions of={info} /> },
            may(`${path}/config`, 'update') && { id: 'config', label: 'Configuration', show: () => <KeyConfig mount={mount} info={info} /> },
          ]}
        />
      ) : (
        operations.length > 0 && use()
      )}
    </div>
  )
}

function Actions({ mount, name, info, may }: { mount: string; name: string; info?: Key; may: May }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [asking, ask] = useState<'rotate' | 'delete'>()
  const rotate = async (confirmed: Confirmed) => {
    await writeIn('transit', mount, `keys/${name}/rotate`, {}, confirmed)
    await client.invalidateQueries({ queryKey: ['transit', mount] })
    toast('Rotated.')
  }
  const deleteKey = async (confirmed: Confirmed) => {
    await remove(`${mount}keys/${name}`, confirmed)
    await client.invalidateQueries({ queryKey: ['transit', mount], refetchType: 'none' })
    void navigate({ ...overviewLink(mount), ignoreBlocker: true })
  }
  return (
    <>
      {may(`keys/${name}/rotate`, 'update') && (
        <Button icon="refresh" onPress={() => ask('rotate')}>
          Rotate…
        </Button>
      )}
      {may(`keys/${name}`, 'delete') && info?.deletion_allowed && (
        <Button icon="trash" onPress={() => ask('delete')}>
          Delete
        </Button>
      )}
      {asking === 'rotate' && (
        <Confirm title={`Rotate ${name}?`} action="Rotate" look="primary" onClose={() => ask(undefined)} run={rotate}>
          Rotating creates a new key version, which encrypts and signs from then on. Older versions can still decrypt data and verify signatures.
        </Confirm>
      )}
      {asking === 'delete' && (
        <Confirm title={`Delete ${name}?`} action="Delete" typed={name} onClose={() => ask(undefined)} run={deleteKey}>
          Data that was encrypted with this key is lost with it. Only an earlier snapshot, export or backup of the key can bring it back.
        </Confirm>
      )}
    </>
  )
}

import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { readIn, writeIn } from '../../api/client'
import type { PkiTidyInfo } from '../../api/generated'
import { Badge, Button, Confirm } from '../../kit'
import { Card, Facts, Loaded } from '../../kit/parts'
import { When } from '../../kit/When'
import { engineKey } from '../engines/records'

const badges: Record<string, 'good' | 'bad' | 'accent'> = { Running: 'accent', Finished: 'good', Error: 'bad' }

/** The running or last tidy. It polls while one runs. */
export function TidyStatus({ mount, mayCancel }: { mount: string; mayCancel: boolean }) {
  const client = useQueryClient()
  const [asking, ask] = useState(false)
  const found = useQuery({
    queryKey: [...engineKey(mount), 'tidy'],
    queryFn: async ({ signal }) => (await readIn('pki', mount, 'tidy-status', { signal })).data,
    refetchInterval: ({ state }) => state.data?.state === 'Running' && 1000,
  })
  const running = found.data?.state === 'Running'
  // When a run ends, the cached lists contain what it has deleted.
  useEffect(() => (running ? () => void client.invalidateQueries({ queryKey: engineKey(mount), refetchType: 'none' }) : undefined), [running, client, mount])
  const cancel = running && mayCancel && (
    <Button small onPress={() => ask(true)}>
      Stop…
    </Button>
  )
  return (
    <Card title={running ? 'Current run' : 'Last run'} actions={cancel}>
      <Loaded of={found}>{(run) => (run.time_started ? <Run run={run} /> : <p className="muted">This engine has never been tidied.</p>)}</Loaded>
      {asking && (
        <Confirm
          title="Stop this tidy?"
          action="Stop"
          onClose={() => ask(false)}
          run={(confirmed) => writeIn('pki', mount, 'tidy-cancel', {}, confirmed).then(() => found.refetch())}
        >
          Entries that this run has already deleted are not restored. The next run starts from the beginning.
        </Confirm>
      )}
    </Card>
  )
}

function Run({ run }: { run: PkiTidyInfo }) {
  return (
    <Facts
      of={[
        ['State', <Badge kind={badges[run.state]}>{run.state.toLowerCase()}</Badge>],
        ['Progress', run.message],
        ['Error', run.error],
        ['Started', run.time_started && <When at={run.time_started} />],
        ['Ended', run.time_finished && <When at={run.time_finished} />],
        ['Certificates deleted', run.tidy_cert_store && run.cert_store_deleted_count.toLocaleString('en')],
        ['Revocations deleted', run.tidy_revoked_certs && run.revoked_cert_deleted_count.toLocaleString('en')],
        ['Issuers deleted', run.tidy_expired_issuers && run.issuer_deleted_count.toLocaleString('en')],
        ['Last automatic run', run.last_auto_tidy_finished && <When at={run.last_auto_tidy_finished} />],
      ]}
    />
  )
}

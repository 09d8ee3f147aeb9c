import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { write } from '../../api/client'
import { haStatus, useMay } from '../../api/queries'
import { useRequestSchema } from '../../api/schema'
import { Badge, Button, Confirm, counted, Dialog, Loading, Note, Table, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import { ActForm, Loaded, Snippet, seconds } from '../../kit/parts'
import { SchemaForm } from '../../kit/SchemaForm'
import { useEdits } from '../../kit/useEdits'
import { settings } from '../auth/methods'
import { autopilot, members, type Node, nodes } from './cluster'

function StateBadge({ node }: { node: Node }) {
  if (node.state === 'active') return <Badge kind="accent">leader</Badge>
  if (node.state === 'sealed') return <Badge kind="warn">sealed</Badge>
  return <Badge kind={node.health?.healthy ? 'good' : undefined}>standby</Badge>
}

/** The members of the cluster, as its leader sees them. */
export function Nodes() {
  const client = useQueryClient()
  const found = useQuery(members)
  const { data: pilot } = useQuery(autopilot)
  const { data: ha = [] } = useQuery(haStatus)
  const [ask, setAsk] = useState<Node | 'step-down' | 'join' | 'autopilot'>()
  const mayRemove = useMay('sys/storage/raft/remove-peer', 'update')
  const mayStep = useMay('sys/step-down', 'update', 'sudo')
  const mayTune = useMay('sys/storage/raft/autopilot/configuration', 'update')
  const all = found.data ?? []
  const rows = nodes(all, pilot, ha)
  const changed = () => client.invalidateQueries({ queryKey: ['cluster'] })
  const close = () => setAsk(undefined)
  return (
    <Loaded of={found}>
      {() => (
        <div className="stack">
          <div className="card">
            <div className="card-head">
              <h2>Nodes</h2>
              <div className="row">
                {mayTune && pilot && (
                  <Button small onPress={() => setAsk('autopilot')}>
                    Autopilot…
                  </Button>
                )}
                {mayStep && all.length > 1 && (
                  <Button small onPress={() => setAsk('step-down')}>
                    Step down…
                  </Button>
                )}
                <Button small icon="plus" onPress={() => setAsk('join')}>
                  Add a node…
                </Button>
              </div>
            </div>
            <Table
              label="Nodes"
              rows={rows}
              id={(n) => n.node_id}
              columns={[
                {
                  head: 'Node',
                  cell: (n) => (
                    <span className="break">
                      {n.node_id}
                      {n.api && (
                        <>
                          <br />
                          <a className="small" href={`${n.api.api_address}/ui/`} rel="noreferrer">
                            {n.api.api_address}
                          </a>
                        </>
                      )}
                    </span>
                  ),
                },
                {
                  head: 'State',
                  cell: (n) => (
                    <span className="row">
                      <StateBadge node={n} />
                      {!n.voter && <Badge>no vote</Badge>}
                      {n.health && !n.health.healthy && <Badge kind="bad">unhealthy</Badge>}
                      {!n.health && !n.leader && <Badge>health unknown</Badge>}
                    </span>
                  ),
                },
                { head: 'Raft index', cell: (n) => (n.health ? <span className="mono">{n.health.last_index.toLocaleString('en')}</span> : '—') },
                {
                  head: 'Behind',
                  cell: (n) =>
                    n.lag === undefined ? '—' : n.lag === 0 ? <span className="muted">nothing</span> : <span>{counted(n.lag, 'entry', 'entries')}</span>,
                },
                { head: 'Last contact', cell: (n) => (n.leader ? <span className="muted">leads</span> : n.health ? contact(n.health.last_contact) : '—') },
                { head: 'Version', cell: (n) => n.health?.version ?? n.api?.version ?? '—' },
                {
                  head: 'Actions',
                  hideHead: true,
                  right: true,
                  cell: (n) =>
                    mayRemove &&
                    all.length > 1 &&
                    !n.leader && <Button small look="quiet" icon="trash" aria-label={`Remove ${n.node_id}`} onPress={() => setAsk(n)} />,
                },
              ]}
            />
          </div>
          {rows.some((n) => n.state === 'sealed') && (
            <Note kind="warn">A sealed node stores data but serves no requests. Open that node’s address in the browser and enter the unseal keys.</Note>
          )}
          {typeof ask === 'object' && (
            <Confirm
              title={`Remove ${ask.node_id}?`}
              action="Remove"
              typed={ask.node_id}
              onClose={close}
              run={(confirmed) => write('sys/storage/raft/remove-peer', { server_id: ask.node_id }, confirmed).then(changed)}
            >
              The node leaves the cluster immediately and cannot rejoin with its current data. Remove a node only if it is permanently lost.
            </Confirm>
          )}
          {ask === 'step-down' && (
            <Confirm
              title="Step down the leader?"
              action="Step down"
              look="primary"
              onClose={close}
              run={(confirmed) =>
                write('sys/step-down', {}, confirmed).then(() => {
                  toast('Another node takes over.')
                  void client.invalidateQueries({ queryKey: ['ha-status'] })
                  return changed()
                })
              }
            >
              A standby takes over within a second or two. Requests wait until the standby is active.
            </Confirm>
          )}
          {ask === 'join' && <Join leader={rows.find((n) => n.leader)?.api?.api_address ?? location.origin} onClose={close} />}
          {ask === 'autopilot' && <AutopilotForm onClose={close} />}
        </div>
      )}
    </Loaded>
  )
}

/** "12.695415ms" as 13 ms. */
function contact(text: string) {
  const ms = /^([\d.]+)ms$/.exec(text)
  if (ms) return `${Math.round(Number(ms[1]))} ms ago`
  return /[µn]s$|^0s$/.test(text) ? 'just now' : `${seconds(text.replace(/\.\d+s$/, 's'), 2)} ago`
}

function Join({ leader, onClose }: { leader: string; onClose: () => void }) {
  return (
    <Dialog title="Add a node" onClose={onClose} wide>
      <p>Configure and start the new node, then unseal it with this cluster’s keys. It becomes a voter once it has caught up.</p>
      <Snippet
        title="In its configuration"
        text={`storage "raft" {\n  path    = "/var/lib/strongroom"\n  node_id = "node-4"\n  retry_join {\n    leader_api_addr = "${leader}"\n  }\n}`}
      />
      <Snippet title="Or run this on a new, uninitialized node (you can also join from its web UI)" text={`vault operator raft join ${leader}`} />
      <div className="buttons">
        <Button look="primary" onPress={onClose}>
          Close
        </Button>
      </div>
    </Dialog>
  )
}

const limits = ['last_contact_threshold', 'dead_server_last_contact_threshold', 'max_trailing_logs', 'server_stabilization_time']

function AutopilotForm({ onClose }: { onClose: () => void }) {
  const client = useQueryClient()
  const path = 'sys/storage/raft/autopilot/configuration'
  const { data: described } = useRequestSchema(`/${path}`)
  // The server would store an empty limit as 0, which no node meets.
  const schema = described && { ...described, required: limits }
  const found = useFresh(settings(path))
  const edits = useEdits()
  return (
    <Dialog title="Autopilot" onClose={onClose}>
      <Loaded of={found}>
        {(now) =>
          !schema || !now ? (
            <Loading />
          ) : (
            <ActForm
              action="Save"
              cancel={onClose}
              disabled={!edits.dirty}
              onSubmit={async (guard) => {
                const refresh = () => client.invalidateQueries({ queryKey: ['auth', path] })
                await edits.of(schema, now).save(guard, { path, send: (changes) => write(path, changes), refresh, saved: 'Saved.' })
                onClose()
              }}
            >
              <SchemaForm {...edits.of(schema, now).props} skip={['disable_upgrade_migration', 'dr_operation_token']} />
            </ActForm>
          )
        }
      </Loaded>
    </Dialog>
  )
}

import { Link } from '@tanstack/react-router'
import { useMay, useNamespace } from '../../api/queries'
import { Badge, Button, CopyButton, Dialog, Note } from '../../kit'
import { Facts, Snippet } from '../../kit/parts'
import { visible } from '../../kit/visible'
import { When } from '../../kit/When'
import type { AuditRecord } from './audit'
import { Caller } from './Caller'
import { explanationOf } from './denial'

const json = (v: unknown) => JSON.stringify(v, null, 2)

function ExplanationLink({ of: record }: { of: AuditRecord }) {
  const query = explanationOf(record, useNamespace())
  const mayExplain = useMay(query ? 'sys/access/explain' : '', 'update', 'sudo')
  if (!query || !mayExplain) return null

  return (
    <Note>
      <p>
        <Link to="/policies" search={{ tab: 'access', ...query }}>
          Why was this denied?
        </Link>{' '}
        The explanation uses the current policies.
        {!query.name && ' The log has only a hash of this token’s accessor, so you must enter the accessor.'}
      </p>
    </Note>
  )
}

/** One record, whole. */
export function Detail({ record: r, onClose, onRequest }: { record: AuditRecord; onClose: () => void; onRequest?: (id: string) => void }) {
  const { auth, request: q } = r
  return (
    <Dialog title={`${q.operation} ${visible(q.path)}`} onClose={onClose} wide>
      <ExplanationLink of={r} />
      <Facts
        of={[
          ['Time', <When at={r.time} />],
          ['Record', r.type === 'response' ? 'response' : 'request'],
          ['Error', r.error && <span className="break">{r.error.trim()}</span>],
          ['Who', <Caller of={r} />],
          [
            'Policies',
            auth?.policies && (
              <span className="row">
                {auth.policies.map((p) => (
                  <Badge key={p}>{p}</Badge>
                ))}
              </span>
            ),
          ],
          ['Entity', auth?.entity_id && <code className="break">{auth.entity_id}</code>],
          [
            'Metadata',
            auth?.metadata &&
              Object.entries(auth.metadata)
                .map(([k, v]) => `${k}=${v}`)
                .join(', '),
          ],
          ['Token', q.client_token && <code className="break">{q.client_token}</code>],
          ['Accessor', q.client_token_accessor && <code className="break">{q.client_token_accessor}</code>],
          ['Namespace', q.namespace?.path],
          ['Engine', q.mount_point && `${q.mount_point} (${q.mount_type})`],
          ['From', q.remote_address && `${q.remote_address}:${q.remote_port}`],
          ['Lease', r.response?.secret?.lease_id],
          [
            'Request ID',
            <span className="row">
              <code className="break">{q.id}</code>
              <CopyButton text={q.id} what="request id" />
            </span>,
          ],
        ]}
      />
      {q.data !== undefined && <Snippet title="Request" text={json(q.data)} />}
      {r.response?.data !== undefined && <Snippet title="Response" text={json(r.response.data)} />}
      {r.response?.auth !== undefined && <Snippet title="Issued token" text={json(r.response.auth)} />}
      <details className="fold">
        <summary>Raw record</summary>
        <div className="stack">
          <Snippet title="Record" plain text={json(r)} />
        </div>
      </details>
      <div className="buttons">
        {onRequest && <Button onPress={() => onRequest(q.id)}>Show request and response</Button>}
        <Button look="primary" onPress={onClose}>
          Close
        </Button>
      </div>
    </Dialog>
  )
}

import { type ComponentProps, useState } from 'react'
import { Button, capital, counted, Dialog, Table } from '../../kit'
import { exactTime, When } from '../../kit/When'
import type { AuditRecord } from './audit'
import { Caller } from './Caller'
import { Detail } from './Detail'
import { type Read, type Reader, rolesOf, tokenHash } from './reads'

const pageSize = 50

/** One row for each reader. Its name opens its records. */
export function ReaderTable({ readers }: { readers: Reader[] }) {
  const [open, setOpen] = useState<Reader>()
  return (
    <>
      <PagedTable
        label="Readers"
        rows={readers}
        id={(reader) => reader.id}
        columns={[
          {
            head: 'Reader',
            cell: (reader) => (
              <div>
                <button type="button" className="link break" onClick={() => setOpen(reader)}>
                  <Name of={reader.caller} />
                </button>
                <div className="reader-origin small muted break">{describeReader(reader)}</div>
              </div>
            ),
          },
          {
            head: 'Reads',
            cell: ({ reads }) => (
              <span>
                {reads.length.toLocaleString('en')} <span className="small muted">{describeKinds(reads)}</span>
              </span>
            ),
          },
          { head: 'Last read', cell: ({ last }) => <When at={last.record.time} /> },
        ]}
      />
      {open && <Reads of={open} onClose={() => setOpen(undefined)} />}
    </>
  )
}

function Reads({ of: reader, onClose }: { of: Reader; onClose: () => void }) {
  const [open, setOpen] = useState<AuditRecord>()
  return (
    <Dialog title={counted(reader.reads.length, 'read')} onClose={onClose} wide>
      <p className="break">
        <Name of={reader.caller} /> <span className="small muted">{describeReader(reader)}</span>
      </p>
      <PagedTable
        label="Reads"
        rows={reader.reads}
        id={({ record }) => record.request.id}
        columns={[
          {
            head: 'Time',
            cell: ({ record }) => (
              <button type="button" className="link" onClick={() => setOpen(record)}>
                <When at={record.time} />
              </button>
            ),
          },
          { head: 'How', cell: describeRead },
          { head: 'From', cell: ({ record }) => record.request.remote_address ?? '—' },
        ]}
      />
      {open && <Detail record={open} onClose={() => setOpen(undefined)} />}
    </Dialog>
  )
}

function PagedTable<T>({ rows, ...table }: ComponentProps<typeof Table<T>>) {
  const [limit, setLimit] = useState(pageSize)
  return (
    <>
      <Table {...table} rows={rows.slice(0, limit)} />
      {rows.length > limit && (
        <div className="audit-more">
          <Button onPress={() => setLimit(limit * 2)}>Show more</Button>
        </div>
      )}
    </>
  )
}

function Name({ of: record }: { of: AuditRecord }) {
  const isAnonymous = !record.auth || record.auth.policies?.includes('response-wrapping')
  return isAnonymous ? 'Holder of a wrapping token' : <Caller of={record} />
}

/** Tells namesakes apart. */
function describeReader(reader: Reader) {
  const record = reader.caller
  const origin = record.request.caller_origin === 'outside' ? ', from another namespace' : ''
  const entity = record.auth?.entity_id?.slice(0, 8)
  const roles = rolesOf(reader).join(' or ')
  if (entity && roles) return `Role ${roles}, entity ${entity}${origin}`
  if (entity) return `Entity ${entity}${origin}`

  const hash = tokenHash(record)
  if (hash) return `Token with hash ${hash.slice(0, 8)}${origin}`

  // Without a hash, only an issue time in nanoseconds identifies a token.
  const issued = record.auth?.token_issue_time
  if (issued?.includes('.')) return `Token issued ${exactTime(issued)}${origin}`
  return 'One or more tokens that this namespace cannot tell apart'
}

/** Counts the reads that were not ordinary ones, as in "(2 wrapped)". */
function describeKinds(reads: Read[]) {
  const kinds = reads.map((read) => read.kind).filter((kind) => kind !== 'read')
  const counts = [...new Set(kinds)].map((kind) => counted(kinds.filter((k) => k === kind).length, kind, kind))
  return counts.length > 0 ? `(${counts.join(', ')})` : ''
}

function describeRead({ kind, record }: Read) {
  const version = record.response?.data?.metadata?.version
  return capital(typeof version === 'number' ? `${kind}, version ${version}` : kind)
}

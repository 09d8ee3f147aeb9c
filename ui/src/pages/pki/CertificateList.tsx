import { useInfiniteQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { type FormEvent, useState } from 'react'
import type { PkiCertListed } from '../../api/generated'
import { Badge, Button, type Column, Empty, Table, TextField } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { Expires } from '../../kit/When'
import { pageLink } from '../engines/records'
import { PageLink } from './parts'
import { certificates } from './pki'

export function CertificateList({ mount, mayList }: { mount: string; mayList: boolean }) {
  return (
    <div className="stack">
      <OpenBySerial mount={mount} />
      {mayList && <Listed mount={mount} />}
    </div>
  )
}

/** Anyone may read a certificate by its serial number. */
function OpenBySerial({ mount }: { mount: string }) {
  const navigate = useNavigate()
  const [typed, setTyped] = useState('')
  // openssl prints "serial=1A2B", and the API "1a:2b".
  const digits = typed.replace(/^\s*serial=|[\s:-]/g, '').toLowerCase()
  const serial = /^([0-9a-f]{2})+$/.test(digits) ? digits.match(/../g)?.join(':') : undefined
  const open = (e: FormEvent) => {
    e.preventDefault()
    if (serial) void navigate(pageLink(mount, `certs/${serial}`))
  }
  return (
    <form className="row-top open-by-name" onSubmit={open}>
      <div className="grow">
        <TextField
          label="Serial number"
          placeholder="Serial number"
          hint="In hexadecimal, with or without colons."
          hideLabel
          code
          value={typed}
          onChange={setTyped}
        />
      </div>
      <Button type="submit" isDisabled={!serial}>
        Look up
      </Button>
    </form>
  )
}

const columns = (mount: string): Column<{ serial: string; info?: PkiCertListed }>[] => [
  {
    head: 'Certificate',
    cell: ({ serial, info }) => (
      <span className="row">
        <PageLink mount={mount} at={`certs/${serial}`}>
          {info?.common_name || info?.subject || serial}
        </PageLink>
        {!!info?.revocation_time && <Badge kind="bad">revoked</Badge>}
      </span>
    ),
  },
  { head: 'Valid', cell: ({ info }) => info && <Expires from={info.not_before} until={info.not_after} /> },
  { head: 'Serial number', cell: ({ serial }) => <code className="small break">{serial}</code> },
]

function Listed({ mount }: { mount: string }) {
  const found = useInfiniteQuery({ ...certificates(mount), select: (data) => data.pages.flat() })
  const empty = (
    <Empty icon="key" title="No certificates yet">
      <p>An issued certificate is listed here if its role is set to store certificates.</p>
    </Empty>
  )
  return (
    <Card title="Certificates" flush>
      <Loaded of={found}>{(rows) => <Table label="Certificates" rows={rows} id={(c) => c.serial} empty={empty} columns={columns(mount)} />}</Loaded>
      {found.hasNextPage && (
        <div className="card-body">
          <div className="row">
            <Button busy={found.isFetchingNextPage} onPress={() => void found.fetchNextPage()}>
              Show more
            </Button>
            <span className="muted">{found.data?.length.toLocaleString('en')} shown, ordered by serial number.</span>
          </div>
        </div>
      )}
    </Card>
  )
}

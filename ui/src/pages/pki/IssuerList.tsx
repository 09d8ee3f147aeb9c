import { useQuery } from '@tanstack/react-query'
import { useGrants } from '../../api/useGrants'
import { Badge, type Column, Empty, Note, Table } from '../../kit'
import { Card, Loaded } from '../../kit/parts'
import { Expires } from '../../kit/When'
import { MakeDefault } from './MakeDefault'
import { CreateLink, PageLink } from './parts'
import { type Issuer, issuers } from './pki'

const creations = [
  { page: 'root', path: 'root/generate/internal', label: 'Create root' },
  { page: 'intermediate', path: 'intermediate/set-signed', label: 'Create intermediate' },
  { page: 'import', path: 'issuers/import/bundle', label: 'Import CA' },
]

const columns = (mount: string): Column<Issuer>[] => [
  {
    head: 'Issuer',
    cell: (i) => (
      <span className="row">
        <PageLink mount={mount} at={`issuers/${i.id}`}>
          {i.label}
        </PageLink>
        {i.is_default && <Badge kind="accent">default</Badge>}
        {!i.key_id && <Badge>no key</Badge>}
      </span>
    ),
  },
  { head: 'Subject', cell: (i) => <span className="break">{i.subject}</span> },
  { head: 'Valid', cell: (i) => <Expires from={i.not_before} until={i.not_after} /> },
  { head: 'Actions', hideHead: true, right: true, cell: (i) => <MakeDefault mount={mount} issuer={i} small /> },
]

export function IssuerList({ mount }: { mount: string }) {
  const found = useQuery(issuers(mount))
  const may = useGrants(
    mount,
    creations.map((c) => c.path),
  )
  const links = creations
    .filter((c) => may?.(c.path, 'update'))
    .map((c) => (
      <CreateLink key={c.page} mount={mount} at={c.page}>
        {c.label}
      </CreateLink>
    ))
  const empty = (
    <Empty icon="server" title="No issuers yet">
      <p>Issuers sign certificates. This engine needs a root CA, an intermediate CA or an imported CA.</p>
    </Empty>
  )
  return (
    <Card title="Issuers" flush actions={links.length > 0 && links}>
      <Loaded of={found}>{(all) => <Table label="Issuers" rows={all} id={(i) => i.id} empty={empty} columns={columns(mount)} />}</Loaded>
      {!!found.data?.length && !found.data.some((i) => i.is_default) && (
        <div className="card-body">
          <Note kind="warn">No issuer is the default. Roles that use the default issuer cannot issue certificates.</Note>
        </div>
      )}
    </Card>
  )
}

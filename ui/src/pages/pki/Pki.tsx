import { useInfiniteQuery, useQuery } from '@tanstack/react-query'
import { useNavigate, useParams } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Badge, Button, Empty, Icon, Loading, PageHead, Problem, Table, TextField } from '../../kit'
import { ActForm, Card, Trail } from '../../kit/parts'
import { Expires } from '../../kit/When'
import { WhyDenied } from '../../kit/WhyDenied'
import { Certificate, Issuer } from './Certificate'
import { Intermediate } from './Intermediate'
import { To } from './links'
import { certificates, issuers, roles } from './pki'
import { Role } from './Role'
import { Root } from './Root'

/** A PKI engine: what it keeps, or what the address names: "root", "intermediate" and "roles" for new ones, "issuers/ID", "roles/NAME", "certs/SERIAL". */
export default function Pki({ mount }: { mount: string }) {
  const { _splat: at = '' } = useParams({ strict: false }) as { _splat?: string }
  const [kind, ...rest] = at.split('/')
  const name = rest.join('/')
  if (kind === 'root') return <Root mount={mount} />
  if (kind === 'intermediate') return <Intermediate mount={mount} />
  if (kind === 'roles') return <Role key={at} mount={mount} name={name} />
  if (kind === 'issuers' && name) return <Issuer key={at} mount={mount} id={name} />
  if (kind === 'certs' && name) return <Certificate key={at} mount={mount} serial={name} />
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />}
        title={mount}
        about="Certificate authority: issuers, roles and issued certificates."
      />
      <div className="stack">
        <Issuers mount={mount} />
        <Roles mount={mount} />
        <Certificates mount={mount} />
      </div>
    </div>
  )
}

function Listed<T>({
  title,
  query: { data, error, refetch },
  create,
  children,
}: {
  title: string
  query: { data: T | undefined; error: unknown; refetch: () => unknown }
  create?: ReactNode
  children: (data: T) => ReactNode
}) {
  return (
    <Card title={title} flush actions={create}>
      {isForbidden(error) ? (
        <div className="card-body">
          <Empty icon="lock" title={`Your token may not list the ${title.toLowerCase()}`}>
            <p>You may still be able to use one by its name.</p>
            <WhyDenied error={error} />
          </Empty>
        </div>
      ) : error ? (
        <div className="card-body">
          <Problem error={error} retry={() => void refetch()} />
        </div>
      ) : data === undefined ? (
        <Loading />
      ) : (
        children(data)
      )}
    </Card>
  )
}

function Issuers({ mount }: { mount: string }) {
  const may = useMay(`${mount}root/generate/internal`, 'update')
  const mayAsk = useMay(`${mount}intermediate/set-signed`, 'update')
  return (
    <Listed
      title="Issuers"
      query={useQuery(issuers(mount))}
      create={
        <>
          {mayAsk && (
            <To mount={mount} at="intermediate" button>
              <Icon name="plus" />
              Create intermediate
            </To>
          )}
          {may && (
            <To mount={mount} at="root" button>
              <Icon name="plus" />
              Create root
            </To>
          )}
        </>
      }
    >
      {(data) => (
        <Table
          label="Issuers"
          rows={data}
          id={(i) => i.id}
          empty={
            <Empty icon="server" title="No issuers yet">
              <p>Issuers sign certificates. Create a root or an intermediate, or import one with the command line.</p>
            </Empty>
          }
          columns={[
            {
              head: 'Issuer',
              cell: (i) => (
                <>
                  <span className="row">
                    <To mount={mount} at={`issuers/${i.id}`}>
                      {i.issuer_name || i.id}
                    </To>
                    {i.is_default && <Badge kind="accent">default</Badge>}
                  </span>
                  <span className="muted small">{i.subject}</span>
                </>
              ),
            },
            { head: 'Valid', cell: (i) => <Expires from={i.not_before} until={i.not_after} /> },
            { head: 'Serial number', cell: (i) => <code className="small">{i.serial_number}</code> },
          ]}
        />
      )}
    </Listed>
  )
}

function Roles({ mount }: { mount: string }) {
  const may = useMay(`${mount}roles/new`, 'create')
  return (
    <Listed
      title="Roles"
      query={useQuery(roles(mount))}
      create={
        may && (
          <To mount={mount} at="roles" button>
            <Icon name="plus" />
            Create role
          </To>
        )
      }
    >
      {(data) => (
        <Table
          label="Roles"
          rows={data}
          id={(n) => n}
          empty={
            <Empty icon="people" title="No roles yet">
              <p>A role defines the names and the lifetime of the certificates that it issues.</p>
            </Empty>
          }
          columns={[
            {
              head: 'Name',
              cell: (n) => (
                <To mount={mount} at={`roles/${n}`}>
                  {n}
                </To>
              ),
            },
          ]}
        />
      )}
    </Listed>
  )
}

function Certificates({ mount }: { mount: string }) {
  const navigate = useNavigate()
  const [serial, setSerial] = useState('')
  const found = useInfiniteQuery({ ...certificates(mount), select: (d) => d.pages.flat() })
  return (
    <Listed title="Certificates" query={found}>
      {(data) => (
        <>
          <Table
            label="Certificates"
            rows={data}
            id={(c) => c.serial}
            empty={
              <Empty icon="key" title="No certificates yet">
                <p>Issued certificates are listed here, unless their role does not store them.</p>
              </Empty>
            }
            columns={[
              {
                head: 'Certificate',
                cell: (c) => (
                  <span className="row">
                    <To mount={mount} at={`certs/${c.serial}`}>
                      {c.about?.common_name || c.about?.subject || c.serial}
                    </To>
                    {!!c.about?.revocation_time && <Badge kind="bad">revoked</Badge>}
                  </span>
                ),
              },
              { head: 'Valid', cell: (c) => c.about && <Expires from={c.about.not_before} until={c.about.not_after} /> },
              { head: 'Serial number', cell: (c) => <code className="small">{c.serial}</code> },
            ]}
          />
          {found.hasNextPage && (
            <div className="card-body stack">
              <div className="row">
                <Button busy={found.isFetchingNextPage} onPress={() => void found.fetchNextPage()}>
                  Show more
                </Button>
                <span className="muted">{data.length.toLocaleString('en')} shown, ordered by serial number.</span>
              </div>
              <ActForm
                action="Look up"
                disabled={!serial.trim()}
                onSubmit={async () => void navigate({ to: '/secrets/$mount/show/$', params: { mount, _splat: `certs/${serial.trim()}` } })}
              >
                <TextField label="Serial number" value={serial} onChange={setSerial} code />
              </ActForm>
            </div>
          )}
        </>
      )}
    </Listed>
  )
}

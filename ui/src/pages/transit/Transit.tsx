import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { isForbidden } from '../../api/errors'
import { Button, Empty, PageHead, Table } from '../../kit'
import { Loaded, Trail } from '../../kit/parts'
import { useRecordAddress } from '../engines/Overview'
import { pageLink } from '../engines/records'
import { Unlisted } from '../usable/Unlisted'
import { useMayCreate } from '../usable/usable'
import { CreateKey } from './CreateKey'
import { KeyPage } from './KeyPage'
import { keys } from './transit'

/** The pages of a transit engine: its keys, or the key that the URL names. */
export default function Transit({ mount }: { mount: string }) {
  const { path: name } = useRecordAddress()
  return name ? <KeyPage key={name} mount={mount} name={name} /> : <Keys mount={mount} />
}

function Keys({ mount }: { mount: string }) {
  const found = useQuery(keys(mount))
  const [creating, create] = useState(false)
  const mayCreate = useMayCreate(mount, 'keys', 'create or update')
  const empty = (
    <Empty icon="key" title="No keys yet">
      <p>Applications use keys to encrypt, decrypt, sign and verify data.</p>
    </Empty>
  )
  const link = (name: string) => (
    <Link className="break" {...pageLink(mount, name)}>
      {name}
    </Link>
  )
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />}
        title={mount}
        about="Encryption and signatures as a service. Unless you make it exportable, a key leaves the server only in snapshots and exports of the whole cluster."
      >
        {mayCreate && (
          <Button look="primary" icon="plus" onPress={() => create(true)} data-create>
            Create key
          </Button>
        )}
      </PageHead>
      {isForbidden(found.error) ? (
        <div className="card pad">
          <Unlisted mount={mount} collection="keys" one="key" />
        </div>
      ) : (
        <Loaded of={found}>
          {(names) => (
            <div className="card">
              <Table label="Keys" rows={names} id={(name) => name} empty={empty} columns={[{ head: 'Name', cell: link }]} />
            </div>
          )}
        </Loaded>
      )}
      {creating && <CreateKey mount={mount} onClose={() => create(false)} />}
    </div>
  )
}

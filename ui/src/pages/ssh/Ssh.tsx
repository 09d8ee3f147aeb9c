import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { readIn } from '../../api/client'
import { useMay } from '../../api/queries'
import { Note } from '../../kit'
import { Tabs } from '../../kit/parts'
import { AllRequests } from '../engines/AllRequests'
import { EngineHead, useRecordAddress } from '../engines/Overview'
import { RecordTable } from '../engines/RecordList'
import { overviewLink, pageLink, recordRows } from '../engines/records'
import { Ca, caPublicKey } from './Ca'
import { Role } from './Role'
import { roles } from './roles'
import '../engines/engines.css'

/** An SSH secrets engine: its overview, or the page that the URL names. */
export default function Ssh({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (path === 'requests') return <AllRequests mount={mount} type="ssh" />
  if (id === roles.id) return <Role key={path} mount={mount} name={name} />
  return (
    <div>
      <EngineHead mount={mount} about="SSH access with short-lived certificates or one-time passwords." requests={roles} />
      <Tabs
        label="SSH"
        tabs={[
          { id: 'roles', label: 'Roles', show: () => <RoleList mount={mount} /> },
          { id: 'ca', label: 'Certificate authority', show: () => <Ca mount={mount} /> },
        ]}
      />
    </div>
  )
}

function RoleList({ mount }: { mount: string }) {
  const rows = useQuery(recordRows(mount, roles.id, (options) => readIn('ssh', mount, 'roles', options)))
  const maySetUp = useMay(`${mount}config/ca`, 'update')
  const { data: ca } = useQuery({ ...caPublicKey(mount), enabled: maySetUp })
  const onlyPasswords = !!rows.data?.length && rows.data.every((role) => role.key_type === 'otp')
  return (
    <div className="stack">
      {ca === null && maySetUp && !onlyPasswords && (
        <Note>
          This engine cannot sign keys yet.{' '}
          <Link {...overviewLink(mount)} search={{ tab: 'ca' }}>
            Set up the CA
          </Link>
        </Note>
      )}
      <RecordTable
        mount={mount}
        of={roles}
        rows={rows}
        columns={[
          { head: 'Type', cell: (role) => (role.key_type === 'otp' ? 'One-time passwords' : 'Certificates') },
          { head: 'Use', hideHead: true, right: true, cell: (role) => <UseLink mount={mount} name={role.name} otp={role.key_type === 'otp'} /> },
        ]}
      />
    </div>
  )
}

function UseLink({ mount, name, otp }: { mount: string; name: string; otp: boolean }) {
  if (!useMay(`${mount}${otp ? 'creds' : 'sign'}/${name}`, 'update')) return null
  return (
    <Link className="button small" {...pageLink(mount, `${roles.id}/${name}`)}>
      {otp ? 'Get a password' : 'Sign my key'}
    </Link>
  )
}

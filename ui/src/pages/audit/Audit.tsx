import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useMay, useNamespace } from '../../api/queries'
import { Loading, PageHead } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { devices } from './audit'
import { Devices } from './Devices'
import { Hash } from './Hash'
import { Headers } from './Headers'
import { Log } from './Log'
import { NoLog } from './NoLog'
import './audit.css'

/** Who asked for what, and where that is written down. */
export default function Audit() {
  const inRoot = useNamespace() === '' // the devices belong to the root namespace
  const mayList = useMay('sys/audit', 'read', 'sudo') && inRoot
  const maySearch = useMay('sys/internal/audit/search', 'read', 'sudo')
  const mayHeaders = useMay('sys/config/auditing/request-headers', 'read', 'sudo') && inRoot
  const { data: enabled, isLoading } = useQuery({ ...devices, enabled: mayList })
  const hasNoFile = enabled?.every((d) => d.type !== 'file')
  const [holds, setHolds] = useState('')
  const [sought, seek] = useState(0) // a hash to look for begins a search of its own
  const [, setTab] = useLinkedTab()
  return (
    <div>
      <PageHead title="Audit" about="All requests and responses that the audit devices recorded. In the log, secrets appear only as keyed hashes." />
      <Tabs
        label="About auditing"
        tabs={[
          maySearch && {
            id: 'log',
            label: 'Log',
            show: () => (isLoading ? <Loading /> : <Log key={sought} holds={holds} onHolds={setHolds} fallback={hasNoFile && <NoLog />} />),
          },
          mayList && { id: 'devices', label: 'Devices', show: () => <Devices /> },
          mayHeaders && { id: 'headers', label: 'Headers', show: () => <Headers /> },
          inRoot && {
            id: 'hash',
            label: 'Hash of a value',
            show: () => (
              <Hash
                onFind={
                  maySearch
                    ? (hash) => {
                        setHolds(hash)
                        seek(sought + 1)
                        setTab('log')
                      }
                    : undefined
                }
              />
            ),
          },
        ]}
      />
    </div>
  )
}

import { Link } from '@tanstack/react-router'
import { useMay, useNamespace } from '../../api/queries'
import { Empty } from '../../kit'

export function NoLog() {
  const inRoot = useNamespace() === ''
  const mayList = useMay('sys/audit', 'read', 'sudo') && inRoot
  return (
    <div className="card">
      <Empty icon="list" title="No audit log yet">
        <p>This page searches the log that a file audit device writes. Without one, it cannot tell who did what.</p>
        {mayList && (
          <Link className="button primary" to="/audit" search={{ tab: 'devices' }}>
            Go to devices
          </Link>
        )}
      </Empty>
    </div>
  )
}

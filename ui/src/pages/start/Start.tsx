import { useQuery } from '@tanstack/react-query'
import { Link, type LinkProps } from '@tanstack/react-router'
import { read } from '../../api/client'
import { haStatus, mounts, useMay, useNamespace, useSession } from '../../api/queries'
import { Badge, Icon, PageHead } from '../../kit'
import { Card } from '../../kit/parts'
import { Review, useMayReview } from '../access/Review'
import { SealSummary } from '../cluster/SealHealth'
import { recent } from '../secrets/recent'
import { BackupWarning } from '../snapshots/BackupWarning'
import { StaleSecrets } from '../stale/StaleSecrets'
import { useMayListStale } from '../stale/stale'
import { YourAccess } from '../usable/YourAccess'
import { ExpiringSoon } from './ExpiringSoon'

/** The home page: next steps for a new cluster, what the token can use, recent secrets, and what needs attention. */
export default function Start() {
  const inRoot = useNamespace() === ''
  const mayReview = useMayReview()
  const mayListStale = useMayListStale()
  return (
    <div>
      <PageHead title="Start" about="An overview of what your token can access, and of any problems that need attention." />
      <div className="stack">
        <BackupWarning />
        {inRoot && <SealSummary />}
        {inRoot && <Steps />}
        <YourAccess />
        <Recently />
        {mayReview && <Review top={3} />}
        {mayListStale && <StaleSecrets title="Stale secrets" top={3} />}
        {inRoot && <Health />}
        <ExpiringSoon />
      </div>
    </div>
  )
}

interface Step {
  done: boolean
  label: string
  link: LinkProps
}

function Steps() {
  const state = useSession()
  const { data } = useQuery(mounts)
  const maySee = useMay('sys/audit', 'read', 'sudo')
  const { data: devices } = useQuery({
    queryKey: ['audit', 'any'],
    enabled: maySee,
    queryFn: async ({ signal }) => Object.keys((await read('sys/audit', { signal })).data).length,
  })
  if (!data || !maySee || devices === undefined || state.kind !== 'in') return null
  const types = (of: typeof data.secret) => Object.values(of).map((m) => m.type)
  const steps: Step[] = [
    { done: devices > 0, label: 'Record requests in an audit log', link: { to: '/audit', search: { tab: 'devices' } } },
    {
      done: types(data.secret).some((t) => !['system', 'identity', 'cubbyhole'].includes(t)),
      label: 'Enable a secrets engine',
      link: { to: '/secrets/enable' },
    },
    { done: types(data.auth).some((t) => t !== 'token'), label: 'Let people and programs sign in', link: { to: '/auth' } },
    { done: !state.who.policies.includes('root'), label: 'Sign in as someone other than root, and revoke the root token', link: { to: '/tokens' } },
  ]
  if (steps.every((s) => s.done)) return null
  return (
    <Card title="Next steps">
      <ul className="steps">
        {steps.map((s) => (
          <li key={s.label}>
            <Badge kind={s.done ? 'good' : 'warn'}>{s.done ? 'done' : 'open'}</Badge> {s.done ? s.label : <Link {...s.link}>{s.label}</Link>}
          </li>
        ))}
      </ul>
    </Card>
  )
}

function Recently() {
  const all = recent()
  return (
    <Card title="Recent secrets">
      {all.length === 0 && (
        <p className="muted">
          Secrets that you open in this browser tab are listed here. <Link to="/secrets">Browse the secrets</Link>
        </p>
      )}
      <ul className="steps" hidden={all.length === 0}>
        {all.map((r) => (
          <li key={r.mount + r.path}>
            <Link className="break" to="/secrets/$mount/show/$" params={{ mount: r.mount, _splat: r.path }}>
              {r.mount}
              {r.path}
            </Link>
          </li>
        ))}
      </ul>
    </Card>
  )
}

function Health() {
  const may = useMay('sys/ha-status', 'read')
  const { data: nodes } = useQuery({ ...haStatus, enabled: may })
  if (!nodes) return null
  return (
    <Card title="Health">
      <p>
        <Icon name="server" /> {nodes.length} {nodes.length === 1 ? 'node serves' : 'nodes serve'} requests. <Link to="/cluster">Open the cluster</Link>
      </p>
    </Card>
  )
}

import { useQuery } from '@tanstack/react-query'
import { Link, type LinkProps } from '@tanstack/react-router'
import { mounts, useMay, useNamespace, useSession } from '../../api/queries'
import { Badge, PageHead } from '../../kit'
import { Card } from '../../kit/parts'
import { Review, useMayReview } from '../access/Review'
import { recent } from '../secrets/recent'
import { StaleSecrets } from '../stale/StaleSecrets'
import { useMayListStale } from '../stale/stale'
import { YourAccess } from '../usable/YourAccess'
import { ExpiringSoon } from './ExpiringSoon'
import { Verdict } from './Verdict'

/** The home page: the cluster’s health, next steps for a new cluster, what the token can use, recent secrets, and what needs attention. */
export default function Start() {
  const inRoot = useNamespace() === ''
  const mayCheck = useMay(inRoot ? 'sys/doctor' : '', 'read')
  const maySeeNodes = useMay(inRoot ? 'sys/ha-status' : '', 'read')
  const maySeeBackups = useMay(inRoot ? 'sys/storage/raft/snapshot-auto/summary' : '', 'read')
  const mayReview = useMayReview()
  const mayListStale = useMayListStale()
  return (
    <div>
      <PageHead title="Start" about="An overview of what your token can access, and of any problems that need attention." />
      <div className="stack">
        {mayCheck && <Verdict />}
        {!mayCheck && (maySeeNodes || maySeeBackups) && <p className="muted">To see the cluster’s health here, your token needs read on sys/doctor.</p>}
        {inRoot && <Steps />}
        <YourAccess />
        <Recently />
        {mayReview && <Review top={3} />}
        {mayListStale && <StaleSecrets title="Stale secrets" top={3} />}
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
  const isAdmin = useMay('sys/audit', 'read', 'sudo')
  if (!data || !isAdmin || state.kind !== 'in') return null
  const types = (of: typeof data.secret) => Object.values(of).map((m) => m.type)
  const steps: Step[] = [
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

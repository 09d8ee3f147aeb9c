import { queryOptions, useQuery } from '@tanstack/react-query'
import { Link, type LinkProps } from '@tanstack/react-router'
import { read } from '../../api/client'
import { ApiError, explain, type Outage } from '../../api/errors'
import type { DoctorCheck, DoctorReport } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Badge, counted, Loading } from '../../kit'
import { Snippet } from '../../kit/parts'
import { When, withTimes } from '../../kit/When'

const interval = 30_000

/** The refusals that `vault operator doctor` reports as critical. */
const reasons: Record<string, string> = {
  no_active_node: 'There is no active node.',
  sealed: 'This node is sealed.',
  not_audited: 'No audit device works on the active node, so it rejects requests.',
}

function describeOutage({ reason, faults = [] }: Outage) {
  const sentences = [reasons[reason] ?? 'The cluster refuses requests.', ...faults.map((fault) => fault.message)]
  return `${sentences.join(' ')} For the next step, run “vault operator doctor”.`
}

const doctor = queryOptions({
  queryKey: ['doctor'],
  staleTime: interval,
  refetchInterval: interval,
  networkMode: 'always', // an offline browser must fail, not pause with the last report
  // A failure is a report too. So it replaces the last one, and is not retried early.
  queryFn: async ({ client, queryKey }): Promise<DoctorReport> => {
    // Only the first read checks everything afresh, because providers charge for requests to buckets and seals.
    const query = client.getQueryData(queryKey) ? { cached: true } : {}
    const signal = AbortSignal.timeout(interval)
    try {
      return (await read('sys/doctor', { signal, query })).data
    } catch (e) {
      if (e instanceof ApiError && e.outage) return { status: 'critical', summary: describeOutage(e.outage), checked_at: '', checks: [] }
      const cause = signal.aborted ? 'The server did not respond in time.' : explain(e).what
      return { status: 'unknown', summary: `The cluster could not be checked. ${cause}`, checked_at: '', checks: [] }
    }
  },
})

/** The server's report on the cluster. The web UI adds no judgement of its own. */
export function Verdict() {
  const { data, dataUpdatedAt, isFetching } = useQuery(doctor)
  // Polling stops while the page is hidden, so the cached report can be hours old.
  const report = isFetching && Date.now() - dataUpdatedAt > 2 * interval ? undefined : data
  const rated = !!report && report.status !== 'development' && report.status !== 'trial'
  const checks = rated ? [...report.checks].sort((a, b) => Number(b.status === 'critical') - Number(a.status === 'critical')) : []
  const passed = checks.filter((check) => check.status === 'ok')
  const affected = checks.filter((check) => check.causes)
  return (
    <section className="card verdict">
      <header className={rated ? look(report.status) : undefined}>
        <div className="spread">
          <h2>Health</h2>
          {report && checks.length > 0 && (
            <span className="small muted">
              Checked <When at={report.checked_at} />
            </span>
          )}
        </div>
        {rated ? (
          <p className="verdict-line" role="status">
            <Status of={report.status} /> <strong>{withTimes(report.summary)}</strong>
          </p>
        ) : report ? (
          <p>{report.summary}</p>
        ) : (
          <Loading what="Checking" />
        )}
        {report?.restore && <p>{withTimes(report.restore)}</p>}
      </header>
      {checks.map((check) => hasFindings(check) && <Findings key={check.id} check={check} />)}
      {affected.length > 0 && (
        <details>
          <summary className="muted">These problems also affect {counted(affected.length, 'check')}</summary>
          <CheckList label="Affected checks" checks={affected} />
        </details>
      )}
      {passed.length > 0 && (
        <details open={report?.status === 'ok'}>
          <summary className="muted">{counted(passed.length, 'check')} passed</summary>
          <CheckList label="Passed checks" checks={passed} />
        </details>
      )}
    </section>
  )
}

const hasFindings = (check: DoctorCheck) => check.findings.length > 0 || !!check.accepted

function CheckList({ label, checks }: { label: string; checks: DoctorCheck[] }) {
  return (
    <ul className="verdict-passed" aria-label={label}>
      {checks.map((check) => (
        <li key={check.id} className="verdict-line">
          <Status of={check.status} />
          <div>
            {check.question}
            <p className="small muted">{withTimes(check.summary ?? '')}</p>
          </div>
        </li>
      ))}
    </ul>
  )
}

/** The page that deals with a check, and the permission that it needs. */
const pages: Record<string, { label: string; link: LinkProps; needs: Parameters<typeof useMay> }> = {
  nodes: { label: 'Show the nodes', link: { to: '/cluster', search: { tab: 'nodes' } }, needs: ['sys/storage/raft/configuration', 'read'] },
  backup: { label: 'Manage backups', link: { to: '/cluster/snapshots' }, needs: ['sys/storage/raft/snapshot-auto/config', 'list', 'sudo'] },
  audit: { label: 'Manage audit devices', link: { to: '/audit', search: { tab: 'devices' } }, needs: ['sys/audit', 'read', 'sudo'] },
}

function Findings({ check }: { check: DoctorCheck }) {
  const page = pages[check.id]
  const mayOpen = useMay(...(page?.needs ?? ['']))
  const accepted = (check.accepted ?? []).map((finding) => ({ ...finding, severity: 'accepted' }))
  return (
    <section aria-label={check.question}>
      <div className="spread">
        <h3>{check.question}</h3>
        {page && mayOpen && (
          <Link className="small" {...page.link}>
            {page.label}
          </Link>
        )}
      </div>
      {[...check.findings, ...accepted].map(({ code, severity, message, fix }) => (
        <details key={message}>
          <summary className="verdict-line">
            <Status of={severity} />
            <span>
              {withTimes(message)} <span className="link nowrap">Show the fix</span>
            </span>
          </summary>
          <Snippet plain title="Fix" text={fix} />
          {severity === 'warning' && (
            <p className="small muted">
              To accept this warning, add <code>{code}</code> to the setting <code>accepted_warnings</code>, or the Helm value{' '}
              <code>server.acceptedWarnings</code>.
            </p>
          )}
        </details>
      ))}
    </section>
  )
}

const look = (status: string) => (status === 'ok' ? 'good' : status === 'critical' ? 'bad' : 'warn')

const Status = ({ of }: { of: string }) => <Badge kind={of === 'accepted' ? undefined : look(of)}>{of}</Badge>

import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { isForbidden } from '../../api/errors'
import { mounts } from '../../api/queries'
import { Empty, Loading, PageHead, Problem, SearchField, Select } from '../../kit'
import { Snippet } from '../../kit/parts'
import { WhyDenied } from '../../kit/WhyDenied'
import { type Consumers, consumers } from './consumers'
import { List } from './List'
import { MissingReports } from './MissingReports'

/** Which resources in Kubernetes use which secrets, and how they are, as far as their operators report it. */
export default function Kubernetes() {
  const [typed, search] = useState('')
  const [state, setState] = useState('')
  const searched = useSettled(typed.trim())
  const { data, error, refetch } = useQuery(consumers(searched, state))
  const { data: have } = useQuery(mounts)
  const filtered = searched !== '' || state !== ''
  return (
    <div>
      <PageHead title="Kubernetes" about="Kubernetes resources that use secrets from this server, as reported by the operators in your clusters." />
      {isForbidden(error) ? (
        <div className="card">
          <Empty icon="lock" title="Permission denied">
            <p>
              Your policy lacks <code>read</code> on <code>sys/kubernetes/consumers</code>.
            </p>
            <WhyDenied error={error} />
          </Empty>
        </div>
      ) : error && !data ? (
        <Problem error={error} retry={() => void refetch()} />
      ) : !data ? (
        <Loading />
      ) : !filtered && data.total === 0 ? (
        <TurnOn report={data} />
      ) : (
        <div className="stack">
          <div className="columns end">
            <SearchField label="Search clusters, names, kinds, paths and workloads" value={typed} onChange={search} />
            <Select label="State" value={state} onChange={setState} options={states(data, state)} />
          </div>
          <MissingReports of={data} />
          <div className="card">
            <List
              label="Resources"
              rows={data.resources}
              mounts={have?.secret}
              empty={
                <Empty icon="search" title="No matches">
                  <p>No reported resource matches your search and state filter.</p>
                </Empty>
              }
            />
          </div>
          <p className="small muted" role="status">
            {data.resources.length < data.total
              ? `Showing the first ${data.resources.length.toLocaleString('en')} of ${data.total.toLocaleString('en')}. Search to see the others.`
              : `${data.total.toLocaleString('en')} ${data.total === 1 ? 'resource' : 'resources'}.`}
          </p>
          <Absent />
        </div>
      )}
    </div>
  )
}

/** The value once it has not changed for a moment, so that not every letter is a question. */
function useSettled(value: string) {
  const [settled, settle] = useState(value)
  useEffect(() => {
    const timer = setTimeout(() => settle(value), 200)
    return () => clearTimeout(timer)
  }, [value])
  return settled
}

/** The states there are, the bad ones first, with how many are in each. */
function states(data: Consumers, chosen: string) {
  const all = Object.keys(data.states).concat(chosen && !(chosen in data.states) ? [chosen] : [])
  all.sort((a, b) => Number(a === 'Valid') - Number(b === 'Valid') || a.localeCompare(b))
  return [{ value: '', label: 'All' }, ...all.map((s) => ({ value: s, label: `${s} (${(data.states[s] ?? 0).toLocaleString('en')})` }))]
}

/** What cannot be here, so that nobody takes this page for all there is. */
const Absent = () => (
  <p className="small muted">
    To report a resource to this server, the operator uses that resource’s own token. A resource is therefore listed only after the operator has obtained that
    token. <code>kubectl get vault -A</code> lists all resources and shows any errors.
  </p>
)

function TurnOn({ report }: { report: Consumers }) {
  return (
    <div className="stack">
      <MissingReports of={report} />
      <div className="card">
        <Empty icon="wheel" title="No operator is reporting to this server">
          <p>
            An operator that was installed with <code>recommended=true</code> reports to its own cluster’s server. Any other operator needs a cluster name. A
            report contains kinds, names, paths, versions and states, but never secret values.
          </p>
        </Empty>
        <div className="card-body">
          <Snippet
            title="Give the operator a cluster name"
            text={
              'helm upgrade vault-secrets-operator ./charts/vault-secrets-operator \\\n  --namespace vault-secrets-operator --reuse-values \\\n  --set controller.manager.reportAs=prod'
            }
          />
          <Absent />
          <p className="muted small">
            If you do not use the chart, pass <code>--report-as=prod</code> to the operator. Reporting needs no additional policies.
          </p>
        </div>
      </div>
    </div>
  )
}

import './home.css'
import { useQuery } from '@tanstack/react-query'
import { allows, capabilities, mounts, useIsRootToken, useNamespace } from '../../api/queries'
import { Loading, PageHead } from '../../kit'
import { EnableFirstEngine, isBuiltIn, useOffersFirstEngine } from '../secrets/FirstEngine'
import { recent } from '../secrets/recent'
import { YourAccess } from '../usable/YourAccess'
import { Attention } from './Attention'
import { LinkList, type LinkRow } from './LinkList'
import { Verdict } from './Verdict'

const adminPaths = ['sys/mounts/new', 'sys/policies/acl/new']
const operatorPaths = ['sys/ha-status', 'sys/storage/raft/snapshot-auto/summary']
const maxRows = 4

/** The home page. It is meant to fit one screen, so its lists are short, and hidden while they are empty. */
export default function Start() {
  const inRoot = useNamespace() === ''
  const { data: granted, isPending } = useQuery(capabilities(['sys/doctor', ...operatorPaths, ...adminPaths]))
  const mayRead = (path: string) => inRoot && allows(granted?.[path], 'read')
  const isAdmin = adminPaths.every((path) => allows(granted?.[path], 'update'))
  const offersFirstEngine = useOffersFirstEngine()
  const [steps, engines] = [useNextSteps(offersFirstEngine), useEngines()]
  const secrets = recent().map(
    ({ mount, path }): LinkRow => ({ icon: 'clock', title: mount + path, link: { to: '/secrets/$mount/show/$', params: { mount, _splat: path } } }),
  )
  if (isPending) return <Loading />
  return (
    <div>
      <PageHead title="Start">{offersFirstEngine && <EnableFirstEngine />}</PageHead>
      <div className="home">
        <div className="stack">
          {mayRead('sys/doctor') ? (
            <Verdict />
          ) : (
            operatorPaths.some(mayRead) && <p className="muted">To see the cluster’s health here, your token needs read on sys/doctor.</p>
          )}
          <Attention />
          {!isAdmin && <YourAccess />}
        </div>
        <div className="stack-l">
          {isAdmin && <LinkList title="Next steps" rows={steps} look="accent" />}
          <LinkList title="Recent secrets" rows={secrets.slice(0, maxRows)} />
          {isAdmin && <LinkList title="Secrets engines" rows={engines.length > maxRows ? [...engines.slice(0, maxRows - 1), allEngines] : engines} />}
        </div>
      </div>
    </div>
  )
}

const allEngines: LinkRow = { icon: 'list', title: 'All engines', link: { to: '/secrets' } }

function useEngines(): LinkRow[] {
  return Object.entries(useQuery(mounts).data?.secret ?? {})
    .filter(([, engine]) => !isBuiltIn(engine))
    .sort(([, a], [, b]) => Number(b.type === 'kv') - Number(a.type === 'kv'))
    .map(([mount]) => ({ icon: 'key', title: mount, link: { to: '/secrets/$mount/list/$', params: { mount, _splat: '' } } }))
}

/** The steps that a new cluster or namespace still needs. */
function useNextSteps(offersFirstEngine: boolean): LinkRow[] {
  const { data, isSuccess } = useQuery(mounts)
  const [engines, isRootToken, namespace] = [useEngines(), useIsRootToken(), useNamespace()]
  const steps: LinkRow[] = []
  if (isRootToken && !namespace)
    steps.push({
      icon: 'user',
      ...(data?.auth['userpass/']
        ? { title: 'Replace the root token', detail: 'Test or create an administrator.' }
        : { title: 'Create an administrator', detail: 'Then revoke the root token.' }),
      link: { to: '/administrator' },
    })
  if (isSuccess && engines.length === 0 && !offersFirstEngine)
    steps.push({ icon: 'key', title: 'Enable a secrets engine', detail: 'Then store your first secret.', link: { to: '/secrets/enable' } })
  return steps
}

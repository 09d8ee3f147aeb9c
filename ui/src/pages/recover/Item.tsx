import '../secrets/secrets.css'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useSearch } from '@tanstack/react-router'
import { type ReactNode, useState } from 'react'
import { ApiError, isForbidden, isMissing } from '../../api/errors'
import { stringify } from '../../api/json'
import { allows, capabilities } from '../../api/queries'
import { Button, Check, Empty, Note, PageHead, Problem, Select, warn } from '../../kit'
import { useGuard } from '../../kit/guard'
import { Card, Loaded, Snippet } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { visible } from '../../kit/visible'
import { When } from '../../kit/When'
import { Diff } from '../secrets/Diff'
import { at, type Data, type Secret } from '../secrets/kv'
import { Values } from '../secrets/Values'
import { Above, Denied, InSnapshot, type Place } from './Frame'
import { KeepLoaded } from './KeepLoaded'
import { keepLoadedDuring, unloadAfterRecovery } from './ownSnapshot'
import { assertUnchanged, preview, type Result, recover } from './recovery'
import { recordIn, type Source, versionsIn } from './sources'

/** A secret, policy or role in the loaded snapshot. */
export default function Item() {
  const [outcome, setOutcome] = useState<ReactNode>() // outlives the snapshot
  return <InSnapshot unloaded={outcome}>{(place) => <Shown {...place} onRecovered={setOutcome} />}</InSnapshot>
}

interface Props extends Place {
  onRecovered: (outcome: ReactNode) => void
}

function Shown({ onRecovered, ...place }: Props) {
  const { snapshot, source, path } = place
  const wanted = Number(useSearch({ strict: false }).version) || undefined
  const [version, setVersion] = useState(wanted)
  const paths = { data: at.data(source, path), metadata: at.metadata(source, path) }
  const { data: granted } = useQuery(capabilities(Object.values(paths)))
  const may = (p: string) => allows(granted?.[p], 'read', 'recover')
  const found = useQuery({ ...recordIn(snapshot.snapshot_id, source, path, version), enabled: may(paths.data) })
  const { data: metadata } = useQuery({ ...versionsIn(snapshot.snapshot_id, source, path), enabled: source.v2 && may(paths.metadata) })
  const versions = Object.keys(metadata?.versions ?? {}).reverse()
  const name = path.split('/').at(-1) ?? path
  return (
    <>
      <PageHead above={<Above mount={source.mount} path={path} />} title={`${visible(name)} in the snapshot`}>
        {metadata && versions.length > 1 && (
          <Select
            label="Version in the snapshot"
            hideLabel
            value={String(version ?? metadata.current_version)}
            onChange={(v) => setVersion(Number(v) === metadata.current_version && Number(v) !== wanted ? undefined : Number(v))}
            options={versions.map((v) => ({ value: v, label: `Version ${v}` }))}
          />
        )}
      </PageHead>
      {(granted && !may(paths.data)) || isForbidden(found.error) ? (
        <Denied path={paths.data} what="read" />
      ) : isMissing(found.error) ? (
        <NoValue place={place} version={version ?? wanted} title={`${version ? `Version ${version}` : `This ${source.kind}`} is not in the snapshot`}>
          {version && <Button onPress={() => setVersion(undefined)}>Show its newest version</Button>}
        </NoValue>
      ) : (
        <Loaded of={found}>
          {({ data }) =>
            data ? (
              <div className="stack" key={version}>
                <RecoverItem {...place} data={data} version={version} newest={metadata?.current_version} onRecovered={onRecovered} />
                <Content source={source} name={name} data={data} />
              </div>
            ) : (
              <NoValue place={place} version={version} title="This version was deleted or destroyed before the snapshot was taken" />
            )
          }
        </Loaded>
      )}
    </>
  )
}

function NoValue({ place: { source, path }, title, version, children }: { place: Place; title: string; version?: number; children?: ReactNode }) {
  return (
    <div className="card">
      <Empty icon="camera" title={title}>
        <p>
          Unload this snapshot, and{' '}
          <Link to="/recover" search={{ mount: source.mount, path, version: version?.toString() }}>
            load one from another time
          </Link>
          .
        </p>
        {children}
      </Empty>
    </div>
  )
}

function Content({ source, name, data }: { source: Source; name: string; data: Data }) {
  if (source.kind === 'secret') return <Values data={data} name={name} />
  const title = source.kind === 'policy' ? 'Policy' : 'Role'
  return (
    <Card title={title}>
      <Snippet title={title} text={source.kind === 'policy' ? String(data.policy) : stringify(data, 2)} plain />
    </Card>
  )
}

function RecoverItem({ snapshot, source, path, data, version, newest, onRecovered }: Props & { data: Data; version?: number; newest?: number }) {
  const client = useQueryClient()
  const act = useAct()
  const [guard, dialog] = useGuard()
  const [done, setDone] = useState<Result & { reason?: string }>()
  const run = async () => {
    const target = { id: snapshot.snapshot_id, source, path }
    setDone(undefined)
    const { live, conditions, result, warnings } = await preview(target, version, newest)
    if (!changed(result)) return setDone({ ...result, reason: warnings?.join(' ') })
    const confirmed = await guard.confirm({
      title: `Recover ${source.mount}${path}?`,
      action: 'Recover',
      look: live?.data && !source.v2 ? 'danger' : 'primary',
      text: (
        <div className="stack">
          <Effect {...{ source, data, live, result }} version={conditions.version} takenAt={snapshot.taken_at ?? ''} warnings={warnings ?? []} />
          <KeepLoaded id={snapshot.snapshot_id} />
        </div>
      ),
    })

    const recovery = assertUnchanged(target, live).then(() => recover(target, conditions, confirmed))
    const response = await keepLoadedDuring(recovery).catch((e) => {
      throw e instanceof ApiError && e.conflict ? new Error('Someone changed the live secret before you confirmed, so nothing was recovered. Try again.') : e
    })
    warn(response.warnings)
    setDone(response.data)
    await client.invalidateQueries({ predicate: ({ queryKey: [name] }) => name !== 'in-snapshot', refetchType: 'none' })
    if (!changed(response.data)) return

    onRecovered(<Outcome result={response.data} source={source} path={path} />)
    await unloadAfterRecovery()
  }
  return (
    <>
      <div>
        <Button look="primary" icon="undo" busy={act.busy && !dialog} onPress={() => void act.run(run)}>
          Recover this {source.kind}…
        </Button>
      </div>
      {act.problem !== undefined && <Problem error={act.problem} />}
      {done && <Outcome result={done} source={source} path={path} />}
      {dialog}
    </>
  )
}

function Outcome({ result, source, path }: { result: Result & { reason?: string }; source: Source; path: string }) {
  return (
    <div role="status">
      <Note kind={changed(result) ? 'good' : 'info'}>
        {result.reason || outcomeText(result, source)}{' '}
        {source.kind === 'secret' && (
          <Link to="/secrets/$mount/show/$" params={{ mount: source.mount, _splat: path }}>
            Open the live secret
          </Link>
        )}
      </Note>
    </div>
  )
}

const changed = ({ outcome }: Result) => outcome === 'created' || outcome === 'updated'

function outcomeText({ outcome, version }: Result, { kind }: Source) {
  if (outcome === 'skipped') return `Nothing was changed: someone created this ${kind} before you confirmed the recovery.`
  if (outcome === 'unchanged') return `Nothing to recover: the live ${kind} is already the same as in the snapshot.`
  return version ? `Recovered as version ${version}.` : 'Recovered.'
}

/** What a recovery will change, by its dry run. */
function Effect(props: { source: Source; data: Data; version?: number; live?: Secret; result: Result; takenAt: string; warnings: string[] }) {
  const { source, data, version, live, result, takenAt, warnings } = props
  const [reveal, setReveal] = useState(source.kind !== 'secret')
  const inPlace = source.v2 && !!live && (result.version ?? 0) <= live.version
  const time = <When at={takenAt} />
  return (
    <div className="stack-s">
      {!live ? (
        <p>
          This {source.kind} does not exist now. It will be recreated as it was on {time}
          {source.v2 && !version && ', with its versions and metadata'}
          {source.v2 && !!version && `, with only the value of version ${version}. If you choose the newest version instead, all versions are recovered`}.
        </p>
      ) : inPlace ? (
        <p>
          Version {result.version} is restored to its data from {time}. No other version changes.
        </p>
      ) : source.v2 ? (
        <p>
          The value in the snapshot from {time} is saved as version {result.version}. That version becomes current, so clients that read this secret get the
          recovered value.
        </p>
      ) : (
        <p>
          The live {source.kind} is replaced with the copy from {time}. The live content is lost.
        </p>
      )}
      {live?.data && !inPlace && (
        <>
          <Diff from={live.data} to={data} fromName="Live" toName="After recovery" reveal={reveal} />
          {source.kind === 'secret' && (
            <Check checked={reveal} onChange={setReveal}>
              Show values
            </Check>
          )}
        </>
      )}
      {warnings.map((text) => (
        <Note key={text} kind="warn">
          {text}
        </Note>
      ))}
    </div>
  )
}

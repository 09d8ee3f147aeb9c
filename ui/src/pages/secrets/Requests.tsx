import { checkName, type Fields } from '../../api/records'
import type { Guard } from '../../kit/guard'
import { mayDiscard } from '../../kit/leaving'
import { timeField } from '../../kit/timeField'
import { useEdits } from '../../kit/useEdits'
import { sendDelete, sendReplace, sendWrite } from './sendRequest'
import './requests.css'
import { useState } from 'react'
import { type Envelope, list, raw, readFields } from '../../api/client'
import { type Described, useRequestSchema, useRequestsOf } from '../../api/schema'
import { Button, CopyButton, Note, Problem, Select, TextField, toast, warn } from '../../kit'
import { Hidden } from '../../kit/Hidden'
import { ActForm, Card, Facts, Loaded } from '../../kit/parts'
import { current, SchemaForm, type Values, words } from '../../kit/SchemaForm'
import { useAct } from '../../kit/useAct'
import { useResult } from '../../kit/useResult'
import { Verbatim } from '../../kit/Verbatim'

const placeholders = (path: string) => [...path.matchAll(/\{(\w+)\}/g)].map((m) => m[1] ?? '')

/** Forms for all that an engine can do, made of the server's description of its API: for engines without pages of their own. */
export function Requests({ mount, type }: { mount: string; type: string }) {
  const found = useRequestsOf(mount)
  const [chosen, choose] = useState<string>()
  return (
    <Loaded of={found}>
      {(all) => {
        const id = (r: Described) => `${r.act} ${r.path}`
        const one = all.find((r) => id(r) === chosen) ?? all[0]
        if (!one)
          return (
            <Note>
              The UI has no forms for this engine. Either the engine is a plugin, or your token cannot read the engine’s API description. Use the CLI instead.{' '}
              <code>vault path-help {mount}</code> lists the engine’s paths.
            </Note>
          )
        return (
          <Card title="Requests" about={one.about}>
            <div className="stack">
              <Select
                label="Request"
                value={id(one)}
                onChange={async (next) => (await mayDiscard()) && choose(next)}
                options={all.map((r) => ({ value: id(r), label: id(r) }))}
              />
              <Request
                key={id(one)}
                mount={mount}
                type={type}
                of={one}
                stores={all.some((r) => r.act === 'Delete' && r.path === one.path) || one.path.startsWith('config')}
              />
            </div>
          </Card>
        )
      }}
    </Loaded>
  )
}

/** One request: the names in its path, its fields, and its response. `stores`: a write to this path replaces a record. */
function Request({ mount, type, of: { act, path }, stores }: { mount: string; type: string; of: Described; stores: boolean }) {
  const schema = useRequestSchema(`/${mount}${path}`)
  const [names, setNames] = useState<Values>({})
  const edits = useEdits()
  const [loaded, setLoaded] = useState<{ at: string; record: Fields }>()
  const loading = useAct()
  const asked = placeholders(path)
  const target = { type, mount, stores, pattern: path, path: path.replace(/\{(\w+)\}/g, (_, name: string) => names[name] ?? '') }
  const at = mount + target.path
  // A write or a lease can return a secret that is shown once, so only other responses are cleared with their path.
  const [issued, setIssued] = useState<object | null>()
  const [found, setFound] = useResult<object>(at)
  const answer = issued ?? found
  const ready = asked.every((name) => names[name]?.trim())
  const reload = async () => setLoaded({ at, record: (await readFields(at)).data })
  const load = () => reload().then(edits.reset)
  return (
    <Loaded of={schema}>
      {(takes) => {
        const form = edits.of(takes, loaded?.record ?? {})
        const fields = current(takes).filter((f) => !asked.includes(f))
        const write = async (guard: Guard) => {
          if (loaded?.at !== at) return sendWrite(guard, target, form.all(fields))
          return sendReplace(guard, target, form, () => loading.run(reload))
        }
        const send = async (guard: Guard) => {
          if (!(await mayDiscard())) return
          setIssued(undefined)
          setFound(undefined)
          for (const name of asked) checkName(names[name] ?? '')
          if (act === 'List') return setFound({ keys: await list(at) })
          if (act === 'Read') {
            const { data, lease_id } = await readAny(at)
            return lease_id ? setIssued(data) : setFound(data)
          }
          const got = act === 'Delete' ? await sendDelete(guard, target) : await write(guard)
          warn(got?.warnings)
          setIssued(got && { ...(got.data as object), ...(got.lease_id ? { lease_id: got.lease_id } : {}) })
          toast(act === 'Delete' ? 'Deleted.' : 'Done.')
        }
        return (
          <>
            <ActForm action={act} look={act === 'Delete' ? 'danger' : 'primary'} disabled={!ready} onSubmit={send}>
              {asked.map((name) => (
                <TextField key={name} label={words(name)} value={names[name] ?? ''} onChange={(v) => setNames({ ...names, [name]: v })} code required />
              ))}
              {act === 'Write' && <SchemaForm {...form.props} only={fields} />}
            </ActForm>
            {act === 'Write' && stores && (
              <div className="row">
                <Button isDisabled={!ready} busy={loading.busy} onPress={() => loading.run(load)}>
                  Load current values
                </Button>
              </div>
            )}
            {loading.problem !== undefined && <Problem error={loading.problem} />}
            {!!answer && (
              <div role="status">
                <Facts
                  of={Object.entries(answer).map(([name, value]) => [words(name), <Value key={name} name={name} value={value} once={act === 'Write'} />])}
                />
              </div>
            )}
          </>
        )
      }}
    </Loaded>
  )
}

/** What is at a path: fields, or text. */
async function readAny(path: string): Promise<{ data: object; lease_id?: string }> {
  const response = await raw('GET', path)
  if (!response.headers.get('Content-Type')?.startsWith('application/json')) return { data: { text: await response.text() } }
  return (await response.json()) as Envelope<object>
}

function Value({ name, value, once }: { name: string; value: unknown; once: boolean }) {
  const text = typeof value === 'string' ? value : JSON.stringify(value, null, 2)
  if (text.startsWith('iVBORw0KGgo')) return <img className="barcode" src={`data:image/png;base64,${text}`} alt={words(name)} />
  if (/^(key|private_key|url)$/.test(name)) return <Hidden once={once} text={text} what={words(name)} />
  return (
    <span className="row">
      {timeField(name, value) ?? <Verbatim>{text}</Verbatim>}
      {typeof value === 'string' && <CopyButton text={text} what={words(name)} />}
    </span>
  )
}

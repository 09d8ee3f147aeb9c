import type { EditorView } from '@codemirror/view'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate, useParams } from '@tanstack/react-router'
import { type FormEvent, lazy, Suspense, useMemo, useRef, useState } from 'react'
import { remove } from '../../api/client'
import { isMissing } from '../../api/errors'
import { foldCase } from '../../api/names'
import { useMay } from '../../api/queries'
import { Button, Confirm, Empty, Loading, Note, PageHead, Problem, TextField, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import { useGuard } from '../../kit/guard'
import { Trail, Unsaved } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { type Target, useEditor } from '../../kit/useEdits'
import { Builder } from './Builder'
import { PathHints } from './PathHints'
import { policyText, textToWrite } from './policyText'
import './policies.css'
import { faults, knownPaths, names, optionsOf, policy, savePolicy } from './policies'
import type { Draft } from './preview'
import { UsedBy } from './UsedBy'
import { usePreview } from './usePreview'

const Editor = lazy(() => import('../../kit/Editor'))
const loadHcl = () => import('../../kit/hcl')

const sample = '# "*" at the end matches any text, "+" matches one path segment.\npath "secret/data/my-app/*" {\n  capabilities = ["read"]\n}\n'

/** A policy that is there. */
export function EditPolicy() {
  const { name = '' } = useParams({ strict: false })
  const { data, error, refetch } = useFresh(policy(name))
  if (data !== undefined) return <Form key={name} name={name} text={data.policy} options={optionsOf(data)} />
  if (isMissing(error))
    return (
      <Empty icon="shield" title="There is no such policy">
        <p>It may have been deleted.</p>
      </Empty>
    )
  return error ? <Problem error={error} retry={() => void refetch()} /> : <Loading />
}

/** A new one. */
export function CreatePolicy() {
  return <Form text={sample} />
}

function Form({ name: old, text: stored, options }: { name?: string; text: string; options?: Draft['options'] }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const { data: known } = useQuery(knownPaths)
  const { data: have } = useQuery({ ...names, enabled: !old })
  const { data: hcl } = useQuery({ queryKey: ['hcl'], queryFn: loadHcl, staleTime: Infinity })
  const [name, setName] = useState(old ?? '')
  const { values, dirty, set, reset, save: saveEdits } = useEditor(policyText, { policy: stored })
  const text = values.policy
  const setText = (policy: string) => set({ policy })
  const [deleting, setDeleting] = useState(false)
  const view = useRef<EditorView>(undefined)
  const act = useAct()
  const [guard, dialog] = useGuard()
  const maySave = useMay(name ? `sys/policies/acl/${name}` : '', 'update')
  const mayDelete = useMay(old ? `sys/policies/acl/${old}` : '', 'delete')
  const extensions = useMemo(() => hcl && [hcl.hcl, hcl.completePolicy(() => client.ensureQueryData(knownPaths).catch(() => [])), hcl.marks], [hcl, client])
  const exists = !old && !!have?.includes(foldCase(name.trim()))

  const refresh = async () => {
    await client.invalidateQueries({ queryKey: ['policies'] })
    await client.invalidateQueries({ queryKey: ['capabilities'] })
  }
  const store = async (draft: Draft) => {
    const saved = `Policy ${draft.name} saved. The policy applies to new requests immediately.`
    if (old) {
      const send: Target<unknown>['send'] = (changes, checked, current) => savePolicy(old, textToWrite(changes, current), checked, optionsOf(current))
      await saveEdits(guard, { path: `sys/policies/acl/${old}`, send, refresh, saved })
      return
    }

    await guard.create({ kind: 'policy', under: 'sys/policies/acl/', name: draft.name, nested: true }, (checked) => savePolicy(draft.name, draft.text, checked))
    await refresh()
    toast(saved)
    void navigate({ to: '/policies/edit/$name', params: { name: foldCase(draft.name) }, ignoreBlocker: true })
  }
  const markErrors = async (step: () => Promise<void>) => {
    if (view.current && hcl) hcl.mark(view.current, [])
    await step().catch((e: unknown) => {
      if (view.current && hcl) hcl.mark(view.current, faults(e))
      throw e
    })
  }
  const draft = { name: name.trim(), text, options }
  const preview = usePreview(draft.name, store, (step) => void act.run(() => markErrors(step)))
  const save = () => act.busy || preview.save(draft)
  const submit = (e: FormEvent) => {
    e.preventDefault()
    void save()
  }
  return (
    <div>
      <PageHead above={<Trail steps={[{ label: 'Policies', link: { to: '/policies' } }]} />} title={old ?? 'Create a policy'}>
        {mayDelete && old !== 'default' && (
          <Button icon="trash" onPress={() => setDeleting(true)}>
            Delete
          </Button>
        )}
      </PageHead>
      <form
        className="stack"
        onSubmit={submit}
        aria-label="Policy"
        onKeyDown={(e) => {
          if (e.key === 's' && (e.ctrlKey || e.metaKey)) {
            e.preventDefault()
            if (dirty && maySave) void save()
          }
        }}
      >
        {!old && (
          <TextField
            label="Name"
            value={name}
            onChange={setName}
            required
            code
            autoFocus
            hint="Lower case. Roles and tokens refer to the policy by this name."
            problem={exists ? 'A policy with this name already exists.' : undefined}
          />
        )}
        {/* Creating leaves this page, which would lose text that is typed meanwhile. */}
        <div className="policy-editor" inert={!old && act.busy}>
          {extensions ? (
            <Suspense fallback={<Loading what="Loading the editor" />}>
              <Editor
                label="Text of the policy"
                value={text}
                onChange={setText}
                extensions={extensions}
                onView={(v) => {
                  view.current = v
                }}
                readOnly={!!old && !maySave}
              />
            </Suspense>
          ) : (
            <Loading what="Loading the editor" />
          )}
          {(!old || maySave) && <Builder text={text} onChange={setText} paths={known ?? []} />}
        </div>
        <PathHints text={text} onChange={!old || maySave ? setText : undefined} />
        {(!old || maySave) && <p className="small muted">Ctrl+Space completes paths and capabilities. The Tab key moves the focus out of the editor.</p>}
        {act.problem !== undefined && <Problem error={act.problem} />}
        {old && !maySave && <Note>Your token may read this policy but not change it.</Note>}
        <div className="row">
          {(!old || maySave) && (
            <Button type="submit" look="primary" busy={act.busy} isDisabled={(!dirty && !!old) || !name.trim() || exists}>
              {old ? 'Save' : 'Create'}
            </Button>
          )}
          {preview.allowed && (dirty || !old) && (
            <Button isDisabled={act.busy || exists} onPress={() => preview.show(draft)}>
              Preview effect
            </Button>
          )}
          {dirty && old && <Button onPress={reset}>Undo changes</Button>}
        </div>
      </form>
      {old && <UsedBy policy={foldCase(old)} />}
      {dialog}
      {preview.dialog}
      <Unsaved when={dirty || (!old && !!name)} />
      {deleting && (
        <Confirm
          title={`Delete the policy ${old}?`}
          action="Delete"
          typed={old}
          onClose={() => setDeleting(false)}
          run={async (confirmed) => {
            await remove(`sys/policies/acl/${old}`, confirmed)
            await client.invalidateQueries({ queryKey: ['policies'], refetchType: 'none' })
            void navigate({ to: '/policies', ignoreBlocker: true })
          }}
        >
          On their next request, tokens lose the permissions that this policy grants.
        </Confirm>
      )}
    </div>
  )
}

import { useNavigate } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { isForbidden, isMissing } from '../../api/errors'
import { stringify } from '../../api/json'
import { trimTyped } from '../../api/names'
import { Button, Loading, Note, PageHead, Problem, TextField } from '../../kit'
import { confirmPadding } from '../../kit/confirmPadding'
import { useFresh } from '../../kit/Fresh'
import { useGuard } from '../../kit/guard'
import { Unsaved } from '../../kit/parts'
import { Conflict } from './Conflict'
import { Crumbs } from './Crumbs'
import { type Draft, dataOf, draftOf } from './draft'
import { Form } from './Form'
import { asFolder, badPathHint, isBadPath, type Kv, same, secret as secretOf, useAddress } from './kv'
import { changes } from './merge'
import { OtherEngine } from './OtherEngine'
import { Review, Taken } from './Review'
import { type Seen, useSaving } from './saving'
import './secrets.css'

/** Writes a new version of the secret that the address names. */
export function EditSecret() {
  const { kv, mount, path, error } = useAddress()
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />
  return <Existing key={mount + path} kv={kv} path={path} />
}

/** Writes a secret that is not there yet, in the folder that the address names. */
export function CreateSecret() {
  const { kv, mount, path, error } = useAddress()
  if (error) return <Problem error={error} />
  if (kv === undefined) return <Loading />
  if (kv === null) return <OtherEngine mount={mount} />
  return <Writer kv={kv} folder={asFolder(path)} start={{ data: {}, version: 0 }} />
}

function Existing({ kv, path }: { kv: Kv; path: string }) {
  // Read once: what changes on the server meanwhile is found when saving, and must not replace what is typed here.
  const { data, error, refetch } = useFresh({ ...secretOf(kv, path), refetchOnWindowFocus: false, refetchOnReconnect: false })

  // A refetch clears the error of a missing or unreadable secret, which would unmount the form.
  const [start, setStart] = useState<Seen>()
  if (start) return <Writer kv={kv} path={path} start={start} />

  if (data) setStart({ data: data.data ?? {}, version: data.version })
  else if (isMissing(error)) setStart({ data: {}, version: 0 })
  else if (isForbidden(error)) setStart({ data: {}, version: -1 })
  else if (error) return <Problem error={error} retry={() => void refetch()} />
  return <Loading />
}

/** The form itself. `start` is the secret when the form opened. */
function Writer({ kv, path: fixed, folder = '', start }: { kv: Kv; path?: string; folder?: string; start: Seen }) {
  const navigate = useNavigate()
  const { version } = start
  const [name, setName] = useState(folder)
  const [draft, setDraft] = useState<Draft>(() => draftOf(start.data))
  const [review, setReview] = useState(false)
  const { data, problem: wrong } = dataOf(draft)
  const isNew = fixed === undefined
  const path = fixed ?? trimTyped(name, folder)
  const bad = isNew && name !== folder && isBadPath(path)
  const saving = useSaving(kv, path, isNew, start)
  const { saved, conflict } = saving
  const dirty = !saved && (!data || !same(data, start.data) || (isNew && name !== folder))
  useEffect(() => {
    if (saved) void navigate({ to: '/secrets/$mount/show/$', params: { mount: kv.mount, _splat: path }, replace: true })
  }, [saved, navigate, kv.mount, path])
  const [guard, dialog] = useGuard()
  const isReady = !!data && !!path && !bad && !path.endsWith('/') && !(same(data, start.data) && version > 0)
  const submit = () => {
    if (!isReady) return

    saving.forget()
    const changed = changes(start.data, data).map(({ key, to }): [string, unknown] => [key, to])
    confirmPadding(guard, changed).then(
      () => setReview(true),
      () => {}, // cancelled
    )
  }
  const last = path.split('/').at(-1)
  return (
    <div>
      <PageHead
        above={<Crumbs mount={kv.mount} path={fixed ?? folder} self={!isNew} inside={isNew} />}
        title={isNew ? 'Create a secret' : version > 0 ? `New version of ${last}` : `Write ${last}`}
      />
      <div className="stack">
        {version < 0 && (
          <Note kind="warn">
            You can write this secret but not read it.{' '}
            {kv.v2 ? 'If the secret already exists, you must confirm before it is replaced.' : 'If the secret already exists, saving replaces it.'}
          </Note>
        )}
        {isNew && (
          <TextField
            label="Path"
            hint={`Relative to ${kv.mount}. Separate folder names with slashes.`}
            value={name}
            onChange={setName}
            problem={bad ? badPathHint : undefined}
            code
            required
            autoFocus
          />
        )}
        <Form draft={draft} onChange={setDraft} onSubmit={submit} />
        {saving.problem !== undefined && !review && <Problem error={saving.problem} />}
        <div className="save-bar">
          <Button look="primary" isDisabled={!isReady} onPress={submit}>
            Review and save
          </Button>
          <Button onPress={() => history.back()}>Cancel</Button>
          {draft.mode === 'rows' && wrong && (
            <span className="problem" role="status">
              {wrong}
            </span>
          )}
        </div>
      </div>
      {review && data && (
        <Review
          at={kv.mount + path}
          start={start}
          data={data}
          saving={saving}
          onSave={() =>
            void saving.save(data).then(
              () => setReview(false),
              () => {},
            )
          }
          onClose={() => setReview(false)}
        />
      )}
      {conflict && data && !saved && (
        <Conflict
          key={stringify(conflict)}
          base={start.data}
          mine={data}
          theirs={conflict.data}
          version={conflict.version}
          save={saving.save}
          onClose={saving.settle}
        />
      )}
      {saving.taken && <Taken kv={kv} path={path} onClose={saving.chooseAnother} />}
      {dialog}
      {saving.dialog}
      <Unsaved when={dirty} />
    </div>
  )
}

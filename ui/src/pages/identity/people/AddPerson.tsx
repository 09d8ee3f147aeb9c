import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import { mountsChanged, useMay, useNamespace } from '../../../api/queries'
import { CheckField, Dialog, Note, Select, TextField } from '../../../kit'
import PolicyField from '../../../kit/PolicyField'
import { ActForm, Facts } from '../../../kit/parts'
import { namesOf } from '../../../kit/policyNames'
import { SecretDialog } from '../../../kit/SecretDialog'
import { random } from '../../secrets/Generate'
import { named } from '../identity'
import { Pick } from '../Pick'
import { type Attempt, addPerson } from './add'
import { enforceRights } from './enforce'
import { InvitationMessage } from './InvitationMessage'
import { useRights } from './rights'

/** `mounts` are the userpass mounts to choose from. One that does not exist is created. */
export default function AddPerson({ mounts, onClose }: { mounts: string[]; onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const namespace = useNamespace()
  const mayListGroups = useMay('identity/group/id', 'list')
  const { data: knownGroups } = useQuery({ ...named('group'), enabled: mayListGroups })
  const cannotEnforce = useRights(enforceRights('new')) === false

  const [typedName, setName] = useState('')
  const [mount, setMount] = useState(mounts.includes('userpass') ? 'userpass' : (mounts[0] ?? ''))
  const [groups, setGroups] = useState<string[]>([])
  const [policies, setPolicies] = useState('')
  const [wantsFactor, setWantsFactor] = useState(true)
  const [busy, setBusy] = useState(false)
  const [added, setAdded] = useState<{ id: string; password: string }>()
  const attempt = useRef<Attempt>({}).current

  const name = typedName.trim()
  const needsFactor = wantsFactor && !cannotEnforce
  const isStarted = busy || !!attempt.entityId

  async function submit() {
    setBusy(true)
    try {
      const password = random()
      const id = await addPerson(client, { name, mount, password, groups, policies: namesOf(policies), needsFactor }, attempt)
      setAdded({ id, password })
    } finally {
      setBusy(false)
      void mountsChanged(client)
      for (const key of ['identity', 'mfa']) void client.invalidateQueries({ queryKey: [key] })
    }
  }

  if (added) {
    const openPage = () => void navigate({ to: '/identity/entity/$id', params: { id: added.id }, ignoreBlocker: true })
    return (
      <SecretDialog title={`${name} was added`} what="password" secret={added.password} onClose={openPage}>
        <Facts
          of={[
            ['Username', name],
            ['Auth method', mount],
            ['Namespace', namespace],
          ]}
        />
        {needsFactor && <p className="muted">Send the password privately. Until they enroll a second factor, it is all that protects their account.</p>}
        <InvitationMessage mount={mount} name={name} />
      </SecretDialog>
    )
  }

  return (
    <Dialog title="Add a person" onClose={onClose} locked={busy}>
      <ActForm action="Add" cancel={busy ? undefined : onClose} disabled={!name} unsaved={isStarted} onSubmit={submit}>
        <TextField
          label="Name"
          hint="They sign in with this name and a generated password, which you see next."
          value={typedName}
          onChange={setName}
          readOnly={isStarted}
          autoFocus
          required
        />
        {mounts.length > 1 && (
          <Select label="Auth method" value={mount} onChange={setMount} disabled={isStarted} options={mounts.map((value) => ({ value, label: value }))} />
        )}
        {mayListGroups && knownGroups?.length !== 0 && <Pick label="Groups" of="group" value={groups} onChange={setGroups} />}
        <PolicyField label="Policies" value={policies} onChange={setPolicies} />
        {cannotEnforce ? (
          <Note>Your token may not require a second factor. Existing rules still apply.</Note>
        ) : (
          <CheckField
            label="Require a second factor"
            hint="They set up an authenticator app at their first sign-in, unless a rule already covers them."
            checked={wantsFactor}
            onChange={setWantsFactor}
          />
        )}
        {isStarted && !busy && <Note kind="warn">{name} is only partly added. Press Add to continue, or remove them on their page.</Note>}
      </ActForm>
    </Dialog>
  )
}

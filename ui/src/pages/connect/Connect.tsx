import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { isForbidden } from '../../api/errors'
import { useMay } from '../../api/queries'
import { Badge, Empty, Loading, Note, Problem, Segments, Select, save, TextField } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm, Snippet } from '../../kit/parts'
import { type Application, isPattern, mayAdmit, rolePath, type Source } from './application'
import { EnvFrom } from './EnvFrom'
import { checkName, grantAccess } from './grant'
import { KubernetesLogin } from './KubernetesLogin'
import { policy, roleCommand, vaultAuthRole, vaultPolicy, vaultSecret } from './manifests'
import { type ApplicationForm, useApplication } from './useApplication'

/** The submit button's label in each mode. The first two are for a new role. */
const actions = { create: 'Create policy and role', git: 'Download the manifests', existing: 'Download the manifest', other: 'Download the manifest' }
type Mode = keyof typeof actions

function previews(mode: Mode, source: Source, app: Application): Record<string, string> {
  return {
    ...(mode === 'create' && { Policy: policy(source), 'Role settings': roleCommand(source, app) }),
    ...(mode === 'git' && { 'VaultPolicy manifest': vaultPolicy(source, app), 'VaultAuthRole manifest': vaultAuthRole(source, app) }),
    ...(mode === 'other' && { 'Rule that the role’s policy needs': policy(source) }),
    'VaultSecret manifest': vaultSecret(source, app),
  }
}

/** Gives a Kubernetes service account one secret. */
export function Connect({ source }: { source: Source }) {
  const client = useQueryClient()
  const form = useApplication(source)
  const { app, isNew } = form
  const [newMode, setNewMode] = useState<Mode>('create')
  const [created, setCreated] = useState<string>()
  const mayWrite = [useMay(`sys/policies/acl/${app.role}`, 'read', 'update'), useMay(rolePath(app), 'read', 'create')].every(Boolean)
  if (form.loading) return <Loading />
  const mode = isNew ? newMode : form.listed || isPattern(source) ? 'existing' : 'other'
  const refused = isNew && isPattern(source)
  const valid = !refused && Object.keys(form.problems).length === 0
  const enabled = form.methods.includes(app.mount)
  const texts = previews(mode, source, app)
  const submit = async (guard: Guard) => {
    if (mode === 'git') await checkName(source, app).catch((e) => isForbidden(e) || Promise.reject(e))
    if (mode === 'create') await grantAccess(source, app, guard)
    form.rememberAddress()
    if (mode !== 'create')
      return save(`${app.namespace}-${app.name}.yaml`, isNew ? Object.values(texts).join('---\n') : vaultSecret(source, app), 'application/yaml')
    await Promise.all(['access', 'auth', 'policies'].map((key) => client.invalidateQueries({ queryKey: [key] })))
    form.choose(rolePath(app), app)
    setCreated(roleCommand(source, app))
  }
  return (
    <>
      {!form.problems.mount && <KubernetesLogin mount={app.mount} enabled={enabled} />}
      {form.error && <Problem error={form.error} />}
      <div className="connect">
        <ActForm action={actions[mode]} disabled={!valid || (mode === 'create' && !(mayWrite && enabled))} onSubmit={submit}>
          <ApplicationFields form={form} mode={mode} />
          {isNew && <Segments label="Policy and role" value={newMode} onChange={setNewMode} options={newModes} />}
          {refused && (
            <Note kind="warn">A policy would read this path as a pattern, and allow other secrets too. Rename the secret without *, + or {'{{'}.</Note>
          )}
          {mode === 'git' && (
            <p className="small muted">
              The operator needs configResources.enabled=true in its chart, and the VaultAuth {app.vaultAuth} with permission to write policies and roles.
            </p>
          )}
          {mode === 'create' && valid && !mayWrite && <p className="small muted">This needs permission to read and write the policy and the role.</p>}
          {!isNew && created === roleCommand(source, app) && (
            <Note kind="good">The policy and the role are created. Apply the manifest, and the operator creates the Secret {app.name}.</Note>
          )}
        </ActForm>
        <div className="stack">
          {valid ? (
            <>
              {Object.entries(texts).map(([title, text]) => (
                <Snippet key={title} title={title} text={text} />
              ))}
              <EnvFrom name={app.name} />
            </>
          ) : (
            <Empty icon="wheel" title="Where does the application run?">
              <p>Complete the form to see the manifest that syncs this secret into Kubernetes.</p>
            </Empty>
          )}
        </div>
      </div>
    </>
  )
}

const newModes: { value: Mode; label: string }[] = [
  { value: 'create', label: 'Create them now' },
  { value: 'git', label: 'Keep them in Git' },
]

function ApplicationFields({ form, mode }: { form: ApplicationForm; mode: Mode }) {
  const { app, problems, listed } = form
  const bind = (field: keyof Application) => ({
    value: app[field],
    onChange: (value: string) => form.edit(field, value),
    problem: app[field] ? problems[field] : undefined,
    code: true,
  })
  const roles = new Map(form.roles.map((role) => [rolePath(role), form.methods.length > 1 ? `${role.role} (${role.mount})` : role.role]))
  const options = [...roles.set('new', 'A new role').set('other', 'Another existing role')].map(([value, label]) => ({ value, label }))
  return (
    <>
      <Select
        label="Role"
        hint={
          listed &&
          `Service accounts: ${listed.subjects.slice(0, 5).join(', ')}${listed.subjects.length > 5 ? ' and others' : ''}. Its policies ${form.policies ? `(${form.policies}) ` : ''}allow ${listed.capabilities.join(', ')} on ${listed.rule}, and may allow more.`
        }
        value={form.choice}
        onChange={form.choose}
        options={options}
      />
      <TextField label="Kubernetes namespace" required {...bind('namespace')} />
      <TextField label="Service account" hint="It must exist. All pods that name none share “default”." required {...bind('serviceAccount')} />
      {listed && app.namespace && app.serviceAccount && !listed.subjects.some((subject) => mayAdmit(subject, app)) && (
        <Note kind="warn">The role {app.role} does not admit this service account. Choose “A new role”.</Note>
      )}
      <TextField label="Name of the Secret" hint="The manifest replaces a VaultSecret of this name." required {...bind('name')} />
      {!listed && <TextField label={form.isNew ? 'Name of the role and policy' : 'Name of the role'} field="role" required {...bind('role')} />}
      {form.missing && <Note kind="warn">There is no role {rolePath(app)}.</Note>}
      <TextField
        label="Server address"
        hint="As the operator reaches it. For servers in the same Kubernetes cluster, that is their Service: http://SERVICE.NAMESPACE:8200, or https:// with TLS."
        required
        {...bind('address')}
      />
      <details className="fold">
        <summary>More settings {(problems.mount || problems.vaultAuth) && <Badge kind="bad">invalid</Badge>}</summary>
        <div className="stack">
          {!listed && <TextField label="Path of the auth method" required {...bind('mount')} />}
          <TextField label="Audience" hint="Must match the role’s. Leave it empty for a role without one." {...bind('audience')} />
          {(mode === 'git' || problems.vaultAuth) && (
            <TextField label="VaultAuth that may write policies" hint="NAMESPACE/NAME" required {...bind('vaultAuth')} />
          )}
        </div>
      </details>
      {form.unread && <p className="small muted">If the role has an audience, enter it under “More settings”.</p>}
    </>
  )
}

import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { reportOptions } from '../../api/access'
import { foldForSearch } from '../../api/names'
import type { Capability } from '../../api/queries'
import { session } from '../../api/session'
import { useGrants } from '../../api/useGrants'
import { capital, Loading, Note, Segments, Select, TextField } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm, Snippet } from '../../kit/parts'
import { userPath } from '../identity/people/person'
import { predictEffect } from './effect'
import { type Grantee, type GrantPolicy, giveAccess, granteePath, policyPath } from './grants'
import { fullPath, isFolder, type Level, levels, newPolicyName, policyText, type Target } from './policy'

const maxOptions = 300

interface Props {
  target: Target
  grantees: Grantee[]
  policies: GrantPolicy[]
  onGive: (write: () => Promise<Grantee>, level: Level) => Promise<void>
}

export function GrantForm({ target, grantees, policies, onGive }: Props) {
  const client = useQueryClient()
  const [grantee, setGrantee] = useState<Grantee>()
  const [level, setLevel] = useState<Level>('viewer')

  const path = fullPath(target)
  const intact = policies.filter((policy) => !policy.modified)
  const existing = intact.find((policy) => policy.level === level)?.name
  const name = useMemo(() => existing ?? newPolicyName(path, level), [existing, path, level])
  const policy = { name, text: policyText(target, level), isNew: !existing }

  const needs = grantee ? requiredRights(grantee, policy) : []
  const may = useGrants('', [policyPath(name), ...needs.map((need) => need.path)])
  const forbidden = may && needs.find((need) => need.capabilities.some((capability) => !may(need.path, capability)))

  const queryKey = ['grants', target, 'effect', grantee, level]
  const { data: effect } = useQuery({
    ...reportOptions,
    queryKey,
    queryFn: (context) => grantee && predictEffect(target, grantee, level, context),
    enabled: !!grantee,
  })
  const previous = intact.find((other) => other.level !== level && effect?.assigned.includes(other.name))
  const conflicts = paragraphs(effect?.conflicts)

  // The grant could override a deny that was assigned after the preview. This is not a refetch, which a change to the form would cancel.
  async function recheckConflicts(grantee: Grantee) {
    const signal = session.signal()
    const current = await predictEffect(target, grantee, level, { client, signal })
    signal.throwIfAborted()

    // A rule that could not be read again may still apply.
    const earlier = effect && current.unchecked.length > 0 ? effect.conflicts : []
    const all = [...new Set([...earlier, ...current.conflicts])]
    client.setQueryData(queryKey, (preview) => preview && { ...current, conflicts: all })
    return all
  }

  async function submit(guard: Guard) {
    if (!grantee) return

    const warnings = paragraphs(await recheckConflicts(grantee))
    if (warnings.length > 0) {
      await guard.confirm({ title: 'Give access despite other rules?', text: <div className="stack-s">{warnings}</div>, action: 'Give access anyway' })
    }

    const replaced = intact.map((other) => other.name)
    await onGive(() => giveAccess(grantee, policy, replaced), level)
    setGrantee(undefined)
  }

  if (grantees.length === 0) return <Note>There are no people or groups yet. Add a person first.</Note>
  return (
    <ActForm action="Give access" onSubmit={submit} disabled={!effect || !may || !!forbidden}>
      <div className="stack-s">
        <div className="grant-choice">
          <GranteeField all={grantees} value={grantee} onChange={setGrantee} />
          <Segments label="Level" value={level} onChange={setLevel} options={levels.map((value) => ({ value, label: capital(value) }))} />
        </div>
        <p className="small muted">{describeLevel(target, level)}</p>
      </div>
      {grantee && (
        <div className="stack-s">
          <p className="break">
            {existing ? 'Assigns the existing policy' : 'Creates and assigns the policy'} <code>{name}</code>
          </p>
          <Snippet title="Policy" text={policy.text} plain />
          <p className="small muted">If Git or Terraform manages this {grantee.of === 'group' ? 'group' : 'person'}, its next sync may undo the change.</p>
          {!effect && <Loading what="Checking other policies" />}
          {previous && <Note>This replaces their access as {previous.level}.</Note>}
          {conflicts.length > 0 && <Note kind="warn">{conflicts}</Note>}
          {!!effect?.unchecked.length && <Note>This policy overrides wider rules, even a deny. Not checked: {effect.unchecked.join(', ')}.</Note>}
          {forbidden && (
            <Note kind="warn">
              <p className="break">
                You need {forbidden.capabilities.join(' and ')} on <code>{forbidden.path}</code>.
              </p>
            </Note>
          )}
        </div>
      )}
    </ActForm>
  )
}

function paragraphs(texts: string[] = []) {
  return texts.map((text) => (
    <p key={text} className="break">
      {text}
    </p>
  ))
}

function requiredRights(grantee: Grantee, policy: { name: string; isNew: boolean }) {
  const need = (path: string, ...capabilities: Capability[]) => ({ path, capabilities })

  const needs = [need(granteePath(grantee), 'read', 'update')]
  if (policy.isNew) needs.push(need(policyPath(policy.name), 'read', 'update'))
  if (grantee.user) needs.push(need(userPath(grantee.user), 'read'), need('identity/entity-alias', 'update'), need('identity/lookup/entity', 'update'))
  return needs
}

function describeLevel(target: Target, level: Level) {
  const what = isFolder(target) ? 'secrets in this folder and its subfolders' : 'this secret'
  if (level === 'viewer') return target.kv.v2 ? `Can read ${what}, including earlier versions.` : `Can read ${what}.`
  if (!target.kv.v2) return `Can read and write ${what}. Cannot delete, but each write destroys the previous value.`
  return `Can read, write, delete and undelete ${what}. Writes beyond the version limit, 10 by default, destroy the oldest versions.`
}

function GranteeField({ all, value, onChange }: { all: Grantee[]; value?: Grantee; onChange: (grantee?: Grantee) => void }) {
  const [filter, setFilter] = useState('')
  const matches = all.filter((grantee) => foldForSearch(grantee.label).includes(foldForSearch(filter.trim())))
  const shown = matches.slice(0, maxOptions)
  if (value && !shown.some((grantee) => grantee.id === value.id)) shown.unshift(value)
  const prompt = matches.length > maxOptions ? `Choose one of the first ${maxOptions}…` : 'Choose…'

  return (
    <div className="stack-s">
      {all.length > maxOptions && (
        <TextField label="Filter by name" value={filter} onChange={setFilter} onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()} />
      )}
      <Select
        label="Person or group"
        value={value?.id ?? ''}
        onChange={(id) => onChange(all.find((grantee) => grantee.id === id))}
        options={[{ value: '', label: prompt }, ...shown.map(({ id, label }) => ({ value: id, label }))]}
        autoFocus
      />
    </div>
  )
}

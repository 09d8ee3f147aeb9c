import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { whoHasAccess } from '../../api/access'
import { allows, capabilities, mounts, useMay } from '../../api/queries'
import { settings } from '../auth/methods'
import { at } from '../secrets/kv'
import { type Application, kubeName, rolePath, type Source, validate } from './application'
import { useOperatorAddress } from './operatorAddress'

const whoPath = 'sys/access/who'

/** The Kubernetes auth methods, and those of their roles that can read the secret. */
export function useRoles({ kv, path, namespace }: Source) {
  const granted = useQuery(capabilities([whoPath]))
  const report = useQuery({
    ...whoHasAccess({ path: at.data(kv, path), capability: 'read', path_type: 'api' }, 1000),
    enabled: allows(granted.data?.[whoPath], 'read', 'sudo'),
  })
  const mounted = useQuery(mounts)
  const auth = mounted.data?.auth ?? {}
  const namespaceTemplate = (mount: string) => `identity.entity.aliases.${auth[`${mount}/`]?.accessor}.metadata.service_account_namespace`
  const methods = Object.entries(auth).flatMap(([mount, { type }]) => (type === 'kubernetes' ? mount.slice(0, -1) : []))
  const grants = report.data?.data.grants.filter((grant) => grant.kind === 'role' && (grant.namespace ?? '').replace(/\/$/, '') === namespace) ?? []
  const roles = methods.flatMap((mount) =>
    grants
      .filter((grant) => grant.path === rolePath({ mount, role: grant.name }))
      .map(({ name, subjects = [], rules, if: conditions = {}, restrictions = [] }) => ({
        mount,
        role: name,
        subjects,
        hasOtherConditions: restrictions.length > 0 || Object.keys(conditions).some((template) => template !== namespaceTemplate(mount)),
        rule: rules[0]?.path ?? '',
        capabilities: [...new Set(rules.flatMap((rule) => rule.capabilities))],
      })),
  )
  roles.sort((a, b) => b.rule.length - a.rule.length) // the narrowest first
  const complete = methods.length > 0 && report.isSuccess && report.data.data.total <= report.data.data.grants.length
  return { methods, roles, complete, loading: granted.isPending || mounted.isPending || report.isLoading, error: report.error }
}

/** The state of the form. Fields that the user has not edited follow the chosen role. */
export function useApplication(source: Source) {
  const found = useRoles(source)
  const { methods, roles } = found
  const address = useOperatorAddress()
  const [chosen, choose] = useState<string>()
  const [edits, setEdits] = useState<Partial<Application>>({})
  const proposed = roles.find(({ rule, capabilities }) => rule === at.data(source.kv, source.path) && capabilities.join() === 'read')
  /** 'new', 'other', or the path of a role. Only a role whose rule allows just reading this secret is proposed. */
  const choice = chosen ?? (proposed ? rolePath(proposed) : 'new')
  const isNew = choice === 'new'
  const listed = roles.find((role) => rolePath(role) === choice)
  const subject = listed?.subjects.find((text) => !text.includes('*')) ?? listed?.subjects[0]
  const [namespace = '', serviceAccount = 'default'] = subject?.split(/\/(?=[^/]*$)/).map((part) => (/^[\w.-]+$/.test(part) ? part : '')) ?? []
  const name = kubeName(source.path)
  const mount = edits.mount ?? listed?.mount ?? (methods.includes('kubernetes') ? undefined : methods[0]) ?? 'kubernetes'
  const role = edits.role ?? listed?.role ?? (isNew ? [edits.namespace, edits.name ?? name].filter(Boolean).join('-') : '')
  const path = rolePath({ mount, role })
  const stored = useQuery({ ...settings(path), enabled: useMay(!isNew && role ? path : '', 'read') })
  const audience = isNew ? 'strongroom' : String(stored.data?.audience ?? '')
  const app: Application = { namespace, serviceAccount, role, mount, audience, name, address: address.proposed, vaultAuth: 'vault/platform', ...edits }
  return {
    ...found,
    app,
    isNew,
    listed,
    choice: isNew || listed ? choice : 'other',
    policies: (stored.data?.token_policies as string[] | undefined)?.join(', '),
    missing: !isNew && stored.data === null,
    /** The existing role could not be read, so its audience is unknown. */
    unread: !isNew && stored.data === undefined && edits.audience === undefined,
    problems: validate(app, isNew),
    rememberAddress: () => address.remember(app.address),
    edit: (field: keyof Application, value: string) => {
      choose(choice)
      setEdits({ ...edits, [field]: value.trim() })
    },
    /** Keeps `values`, or else the edits that do not describe the previous role. */
    choose: (choice: string, values?: Application) => {
      const { role, mount, audience, ...kept } = edits
      choose(choice)
      setEdits(values ?? kept)
    },
  }
}

export type ApplicationForm = ReturnType<typeof useApplication>

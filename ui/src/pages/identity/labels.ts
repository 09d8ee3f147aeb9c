interface Alias {
  name: string
  mount_path?: string
  mount_type?: string
  metadata?: Record<string, string> | null
}

/** Whether the server chose this name, at the entity's first login. */
export const isGenerated = (name: string) => /^entity[_-][0-9a-f]{8}[0-9a-f-]*$/.test(name)

/** These aliases are named by a role ID or a UID. Their metadata has the readable name. */
export const isOpaque = (alias: Alias) => alias.mount_type === 'approle' || (alias.mount_type === 'kubernetes' && !alias.name.includes('/'))

function loginName(alias: Alias) {
  if (!isOpaque(alias)) return alias.name
  const { role_name, service_account_namespace, service_account_name } = alias.metadata ?? {}
  return alias.mount_type === 'approle' ? role_name : service_account_name && `${service_account_namespace}/${service_account_name}`
}

/** The name to show for an entity or group: the one that somebody gave it, or else its login name and mount, as in "ada (userpass)". */
export function labelOf({ name, aliases }: { name: string; aliases?: Alias[] | null }) {
  const readable = isGenerated(name) ? (aliases ?? []).filter(loginName) : []
  const alias = readable.find((a) => a.mount_path) ?? readable[0]
  return alias ? `${loginName(alias)} (${alias.mount_path?.replace(/^auth\/|\/$/g, '') || 'disabled method'})` : name
}

/** Labels and sorts a list. Equal labels get the start of their ID, so that nobody picks the wrong one. */
export function withLabels<T extends { id: string; name: string; aliases?: Alias[] }>(all: T[]) {
  const counts = new Map<string, number>()
  for (const label of all.map(labelOf)) counts.set(label, (counts.get(label) ?? 0) + 1)
  return all
    .map((it) => ({ ...it, label: counts.get(labelOf(it)) === 1 ? labelOf(it) : `${labelOf(it)} ${it.id.slice(0, 8)}` }))
    .sort((a, b) => a.label.localeCompare(b.label))
}

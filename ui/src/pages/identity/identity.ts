import { type QueryClient, queryOptions } from '@tanstack/react-query'
import { read, write } from '../../api/client'
import { isForbidden, isMissing } from '../../api/errors'
import type { SysEntityInfo, SysEntityListed, SysGroupInfo, SysGroupListed } from '../../api/generated'
import { foldCase } from '../../api/names'
import { allows, capabilities } from '../../api/queries'
import { isGenerated, isOpaque, withLabels } from './labels'

export type { SysEntityInfo as Entity, SysGroupInfo as Group } from '../../api/generated'
export type Of = 'entity' | 'group'
export const isGroup = (it: SysEntityInfo | SysGroupInfo): it is SysGroupInfo => 'member_entity_ids' in it
export type Named = { id: string } & Pick<SysEntityListed, 'name'> & Partial<SysEntityListed> & Partial<SysGroupListed>

async function listNamed(of: Of, signal?: AbortSignal): Promise<Named[]> {
  try {
    const { data } = await read(`identity/${of}/id`, { query: { list: true }, signal })
    return Object.entries(data.key_info).map(([id, about]) => ({ ...about, id }))
  } catch (e) {
    if (isMissing(e)) return []
    throw e
  }
}

/** The list of entities lacks the metadata of aliases. */
async function listAliases(client: QueryClient, signal: AbortSignal) {
  const path = 'identity/entity-alias/id'
  const granted = await client.fetchQuery(capabilities([path]))
  return allows(granted[path], 'list') ? (await read(path, { query: { list: true }, signal })).data.key_info : undefined
}

/** All entities or groups, sorted by label. An application keeps its stored name if the aliases cannot be listed. */
export const named = (of: Of) =>
  queryOptions({
    queryKey: ['identity', of],
    queryFn: async ({ signal, client }) => {
      const all = await listNamed(of, signal)
      const needsMetadata = all.some((it) => isGenerated(it.name) && it.aliases?.some(isOpaque))
      const aliases = needsMetadata ? await listAliases(client, signal).catch(() => undefined) : undefined
      return withLabels(all.map((it) => ({ ...it, aliases: it.aliases?.map((a) => ({ ...a, metadata: aliases?.[a.id]?.metadata })) })))
    },
  })

/** An entity, or a group. */
export const one = (of: Of, id: string) =>
  queryOptions({ queryKey: ['identity', of, id], queryFn: async ({ signal }) => (await read(`identity/${of}/id/${id}`, { signal })).data })

const sameName = (a = '', b = '') => foldCase(a) === foldCase(b)

export async function hasName(of: Of, name: string) {
  try {
    return !!(await write(`identity/lookup/${of}`, { name }))
  } catch (e) {
    if (!isForbidden(e)) throw e
    return (await listNamed(of)).some((listed) => sameName(listed.name, name))
  }
}

/** Whether an entity or group has this alias. Adding it again would move it away from there. */
export async function hasAlias(of: Of, name: string, accessor: string) {
  try {
    return !!(await write(`identity/lookup/${of}`, { alias_name: name, alias_mount_accessor: accessor }))
  } catch (e) {
    if (!isForbidden(e) || of === 'group') throw e // the list of groups has no aliases
    return (await listNamed(of)).some((listed) => listed.aliases?.some((a) => a.mount_accessor === accessor && sameName(a.name, name)))
  }
}

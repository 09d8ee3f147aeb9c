import type { QueryClient } from '@tanstack/react-query'
import { read } from '../../api/client'
import { isMissing } from '../../api/errors'
import { foldCase } from '../../api/names'
import { allows, capabilities } from '../../api/queries'

/** The part of a label such as "ada (userpass)" or "shop/web (kubernetes)" that records contain. */
const loginOf = (label: string) => /([^/]+) \([^()]+\)$/.exec(label)?.[1] ?? label

/** Translates a name as the UI shows it for the search, which knows only logins and entity IDs. */
export async function callerFilter(client: QueryClient, name: string) {
  if (!name || /\/|^\.+$/.test(name)) return loginOf(name)

  const path = `identity/entity/name/${name}` as const
  const granted = await client.fetchQuery(capabilities([path]))
  if (!allows(granted[path], 'read')) return loginOf(name)

  try {
    const { id, aliases } = (await read(path)).data
    const findsEveryLogin = (aliases ?? []).every((alias) => foldCase(alias.name).includes(foldCase(name)))
    return findsEveryLogin ? name : id
  } catch (e) {
    if (isMissing(e)) return loginOf(name)
    throw e
  }
}

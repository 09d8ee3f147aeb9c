import type { Mounts } from '../../api/queries'
import { type Rule, rules } from './rules'

const sections = ['config', 'data', 'delete', 'destroy', 'metadata', 'subkeys', 'undelete']

/** The rules of a policy that match nothing in a KV version 2 mount, each with the path that was probably meant. */
export function misplacedRules(text: string, mounts: Mounts['secret']): { rule: Rule; mount: string; meant: string }[] {
  const versioned = Object.keys(mounts).filter((path) => mounts[path]?.type === 'kv' && mounts[path].options?.version === '2')
  return (rules(text) ?? []).flatMap((rule) => {
    const mount = versioned.find((path) => rule.path.startsWith(path))
    const rest = rule.path.slice(mount?.length)
    const [first = ''] = rest.split('/')
    const matches = (section: string) => section === first || (first === rest && first.endsWith('*') && section.startsWith(first.slice(0, -1)))
    if (!mount || !rest || first === '+' || first.includes('{{') || sections.some(matches)) return []
    const onlyLists = rule.capabilities.length > 0 && rule.capabilities.every((c) => c === 'list' || c === 'scan')
    return [{ rule, mount, meant: `${mount}${onlyLists ? 'metadata' : 'data'}/${rest}` }]
  })
}

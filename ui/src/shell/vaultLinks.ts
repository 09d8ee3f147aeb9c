// Addresses of Vault's own UI, which people have in bookmarks and runbooks, and the pages here that show the same.

const sections: Record<string, string> = {
  dashboard: '/',
  access: '/auth',
  policies: '/policies',
  tools: '/tokens',
  settings: '/cluster',
  replication: '/cluster',
  'replication-dr-promote': '/cluster',
  clients: '/cluster',
  storage: '/cluster',
  raft: '/cluster',
}

const segment = (text: string) => encodeURIComponent(text)
const below = (text: string) => text.split('/').map(segment).join('/')

/** Maps a URL of Vault's UI to a page of this UI. `rest` is the path after /ui/vault/, and may be percent-encoded. */
export function fromVault(rest: string): string {
  const [section = '', mount, kind, ...tail] = rest
    .replace(/\/+$/, '')
    .split('/')
    .map((s) => decodeURIComponent(s))
  if (section !== 'secrets' || !mount) return sections[section] ?? '/secrets'
  const base = `/secrets/${segment(`${mount}/`)}`
  const words = kind === 'kv' && ['list', 'directory', 'create'].includes(tail[0] ?? '') ? tail : [kind ?? '', ...tail]
  const [action = '', ...path] = words
  if (action === 'list' || action === 'directory') return `${base}/list/${below(path.join('/'))}`
  if (action === 'create') return `${base}/create/${below(path.join('/'))}`
  if (action === 'show' || action === 'edit') return `${base}/${action}/${below(path.join('/'))}`
  if (action !== 'kv' || path.length === 0) return `${base}/list/`
  const pages = ['details', 'metadata', 'version-history', 'paths', 'secret', 'edit', 'diff', 'overview']
  const at = path.findIndex((p, i) => i > 0 && pages.includes(p))
  return `${base}/show/${below((at < 0 ? path : path.slice(0, at)).join('/'))}`
}

// Namespace paths have no slash at either end here. The root namespace is ''.

/** Normalizes a namespace from a URL or a field. Vault's links may call the root namespace "root". */
export const namespacePath = (text = '') =>
  text
    .trim()
    .split('/')
    .filter((segment, i) => segment && !(i === 0 && segment === 'root'))
    .join('/')

/** Whether `path` is `parent`, or below it. */
export const isWithin = (path: string, parent: string) => parent === '' || `${path}/`.startsWith(`${parent}/`)

/** The namespaces above `path`, nearest first. */
export const parentsOf = (path: string) => (path ? path.split('/').map((_, i, segments) => segments.slice(0, i).join('/')) : []).reverse()

/** What policies of `parent` put before a path in the namespace `path`. */
export const prefixFrom = (parent: string, path: string) => (path === parent ? '' : `${path.slice(parent ? parent.length + 1 : 0)}/`)

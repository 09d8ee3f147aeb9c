// How the paths of rules relate to each other. This is only for warnings: the server decides every request.

function parse(pattern: string) {
  const path = pattern.replace(/^\//, '')
  const glob = path.endsWith('*')
  const segments = path.replace(/\*$/, '').split('/')
  const firstWildcard = path.search(/(?<=^|\/)\+(\/|$)|\*$/)
  return { path, glob, segments, firstWildcard }
}

export const samePattern = (a: string, b: string) => parse(a).path === parse(b).path

/** Whether some path matches both patterns. */
export function overlaps(a: string, b: string): boolean {
  const [x, y] = [parse(a), parse(b)]

  for (const [i, left] of x.segments.entries()) {
    const right = y.segments[i]
    if (right === undefined) return false

    const hasPlus = left === '+' || right === '+'
    const leftIsPrefix = hasPlus || right.startsWith(left)
    const rightIsPrefix = hasPlus || left.startsWith(right)
    if (x.glob && i === x.segments.length - 1 && leftIsPrefix) return true
    if (y.glob && i === y.segments.length - 1 && rightIsPrefix) return true
    if (!hasPlus && left !== right) return false
  }
  return x.segments.length === y.segments.length
}

/** Whether every path that matches `narrow` also matches `wide`. */
export function covers(wide: string, narrow: string): boolean {
  if (narrow.endsWith('*') && !wide.endsWith('*')) return false

  // Only a wildcard matches NUL.
  const example = narrow.replace(/(?<=^|\/)\+(?=\/|$)|\*$/g, '\0')
  return overlaps(wide, example)
}

/** Positive if `a` takes precedence where both match, and negative if `b` does. */
export function comparePrecedence(a: string, b: string): number {
  const [x, y] = [parse(a), parse(b)]
  const pluses = (segments: string[]) => segments.filter((segment) => segment === '+').length
  return (
    Number(x.firstWildcard < 0) - Number(y.firstWildcard < 0) ||
    x.firstWildcard - y.firstWildcard ||
    Number(y.glob) - Number(x.glob) ||
    pluses(y.segments) - pluses(x.segments) ||
    x.path.length - y.path.length ||
    Number(x.path > y.path) - Number(x.path < y.path)
  )
}

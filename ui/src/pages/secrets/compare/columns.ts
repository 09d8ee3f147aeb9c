export const maxColumns = 6

/** Environments are sibling folders (shop/dev/db) or sibling secrets (shop/dev). */
export type Layout = 'folders' | 'secrets'

/** Common names of environments, in the order in which a change reaches them. */
const stages = [
  /\b(local|dev|development)\b/i,
  /\b(test|testing|qa|uat)\b/i,
  /\b(stg|stage|staging|(pre|non)\W?(prd|prod|production))\b/i,
  /\b(prd|prod|production|live)\b/i,
]

function stageOf(name: string) {
  const words = name.replaceAll('_', ' ')
  const index = stages.findIndex((stage) => stage.test(words))
  return index < 0 ? stages.length : index
}

export const isProduction = (name: string) => stageOf(name) === stages.length - 1

/** Whether the columns have both production and another environment, so that they can share a password. */
export const separatesProduction = (columns: string[]) => columns.some(isProduction) && !columns.every(isProduction)

const isEnvironment = (name: string) => stageOf(name) < stages.length

/** The names that can be columns, environments first. */
export function candidates(names: string[], layout: Layout) {
  const wantsFolders = layout === 'folders'
  return names.filter((name) => name.endsWith('/') === wantsFolders).sort((a, b) => stageOf(a) - stageOf(b))
}

export function suggestColumns(names: string[], layout: Layout) {
  return candidates(names, layout).filter(isEnvironment).slice(0, maxColumns)
}

export function suggestLayout(names: string[]): Layout {
  if (suggestColumns(names, 'folders').length >= 2) return 'folders'
  if (suggestColumns(names, 'secrets').length >= 2) return 'secrets'
  return candidates(names, 'folders').length >= 2 ? 'folders' : 'secrets'
}

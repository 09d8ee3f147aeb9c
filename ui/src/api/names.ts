/**
 * Predicts how the server stores the name of a user or policy, to compare it with stored ones. Send the name itself wherever the server folds it.
 * Go lowers each letter separately. JavaScript alone would add a dot to "İ", and treat a final "Σ" differently.
 */
export const foldCase = (name: string) => name.replaceAll('İ', 'i').replaceAll('Σ', 'σ').toLowerCase()

/** For filters, where a typed final "ς" should also find "Σ". */
export const foldForSearch = (text: string) => foldCase(text).replaceAll('ς', 'σ')

/** Drops stray spaces around a new name. If the field started with `original`, it keeps them at each end where that has some. */
export function trimTyped(text: string, original = '') {
  const rest = /^\s/.test(original) ? text : text.trimStart()
  return /\s$/.test(original) ? rest : rest.trimEnd()
}

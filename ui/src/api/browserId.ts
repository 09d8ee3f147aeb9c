const storageKey = 'strongroom.browser'

/** Audit devices record this header by default. */
export const browserHeader = 'correlation-id'

const generated = `ui-${crypto.getRandomValues(new Uint32Array(3)).join('-')}`

/** A random ID that marks this browser's requests in the audit log. It grants nothing. */
export function browserId() {
  try {
    const stored = localStorage.getItem(storageKey)
    if (stored && /^ui-[\d-]+$/.test(stored)) return stored
    localStorage.setItem(storageKey, generated)
  } catch {
    // Without storage, the ID lasts until the page is reloaded.
  }
  return generated
}

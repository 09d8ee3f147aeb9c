/** Quotes text for a POSIX shell. */
export const shellQuote = (text: string) => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`)

/** The start of a command, such as "vault kv get", with the flag that selects the namespace. */
export const vaultCommand = (command: string, namespace: string) => `vault ${command}${namespace && ` -namespace=${shellQuote(namespace)}`}`

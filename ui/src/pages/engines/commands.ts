import { encodePath } from '../../api/client'
import { useNamespace } from '../../api/queries'

/** Quotes a word for a POSIX shell. */
export const quote = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)

/** Builds URLs and commands for the paths of a mount. They name the page's namespace. */
export function useCommands(mount: string) {
  const namespace = useNamespace()
  const base = `${location.origin}/v1/${encodePath((namespace && `${namespace}/`) + mount.slice(0, -1))}`
  const vault = (command: string, args: string) => `vault ${command}${namespace && ` -namespace=${quote(namespace)}`} ${args}`
  return {
    /** The mount's URL, without a slash at its end. */
    base,
    vault,
    write: (path: string, args: string) => vault('write', `${quote(mount + path)} ${args}`.trim()),
    curl: (path: string, body: object) =>
      `curl -H "X-Vault-Token: $VAULT_TOKEN" -d ${quote(JSON.stringify(body))} \\\n  ${quote(`${base}/${encodePath(path)}`)}`,
  }
}

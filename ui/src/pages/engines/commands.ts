import { encodePath } from '../../api/client'
import { useNamespace } from '../../api/queries'
import { useAddress } from '../../api/useAddress'
import { shellQuote, vaultCommand } from '../../kit/shell'

/** Builds URLs and commands for the paths of a mount. They name the page's namespace. */
export function useCommands(mount: string) {
  const namespace = useNamespace()
  const address = useAddress()
  const base = `${address}/v1/${encodePath((namespace && `${namespace}/`) + mount.slice(0, -1))}`
  const vault = (command: string, args: string) => `${vaultCommand(command, namespace)} ${args}`
  return {
    /** The mount's URL, without a slash at its end. */
    base,
    vault,
    write: (path: string, args: string) => vault('write', `${shellQuote(mount + path)} ${args}`.trim()),
    curl: (path: string, body: object) =>
      `curl -H "X-Vault-Token: $VAULT_TOKEN" -d ${shellQuote(JSON.stringify(body))} \\\n  ${shellQuote(`${base}/${encodePath(path)}`)}`,
  }
}

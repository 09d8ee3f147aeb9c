import type { SysSealStatus } from '../../api/generated'
import { Note } from '../../kit'
import { Snippet } from '../../kit/parts'

/** Shown instead of the setup and unseal forms while the node's storage directory has Vault's data. */
export default function VaultData({ status }: { status: SysSealStatus }) {
  const conflict = status.vault_data === 'conflict'
  const readable = status.t > 0
  return (
    <section className="front-card stack" aria-labelledby="vault-data">
      <h1 id="vault-data">{conflict ? 'Choose which data to keep' : 'This node has Vault’s data'}</h1>
      {status.warnings?.map((text) => (
        <Note key={text} kind={conflict || !readable ? 'warn' : 'info'}>
          <span className="break">{text}</span>
        </Note>
      ))}
      {!conflict && readable && (
        <>
          <Snippet title="Run on one node" text="vault operator import -in-place" plain />
          <p className="muted">
            The command asks for {status.t} of the {status.n} {status.recovery_seal ? 'recovery' : 'unseal'} keys and imports from the node with the latest
            data. Add <code>-dry-run</code> to see the import report without importing anything.
          </p>
          <p className="muted">Your existing keys and tokens keep working after the import. Vault’s files are not changed, so you can roll back.</p>
        </>
      )}
    </section>
  )
}

/** What survives the revocation of a person's tokens. The server records no owner for batch logins' leases or for wrapping tokens. */
export function Remains({ batchTokens }: { batchTokens: 'refused' | 'valid' }) {
  return (
    <>
      <p>These stay valid:</p>
      <ul style={{ listStyle: 'disc', paddingLeft: '1.25em' }}>
        <li>
          {batchTokens === 'valid' ? 'A login’s batch token and its leases,' : 'The leases of a login’s batch token,'} until that token expires, by default
          after 32 days. To revoke leases sooner, find their IDs in the audit log.
        </li>
        <li>Unopened “Share once” links, for up to a day, and other wrapped responses until they expire.</li>
        <li>Orphan tokens, secret IDs and certificates that they created, until these expire or are revoked.</li>
        <li>Their logins in other namespaces, and any password that they copied.</li>
      </ul>
    </>
  )
}

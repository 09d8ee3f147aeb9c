/** Lists what stays valid after a person's tokens are revoked. The server does not record who owns a batch login's lease or a wrapping token. */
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

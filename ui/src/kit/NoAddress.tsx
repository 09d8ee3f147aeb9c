import { Note } from '.'

/** Explains why nobody else can use a link to a loopback address. */
export function NoAddress() {
  return (
    <Note kind="warn">
      Other people cannot reach {location.host}. In Kubernetes, give the server an address with the Helm value <code>server.expose.host</code>.
    </Note>
  )
}

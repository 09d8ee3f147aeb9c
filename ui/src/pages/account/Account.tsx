import { useSession } from '../../api/queries'
import { PageHead } from '../../kit'
import { useOwnName } from '../../shell/useOwnName'
import { Authenticators } from './Authenticators'
import { Passkeys } from './Passkeys'
import { Password } from './Password'
import './account.css'

/** The user's own password and second factors. They belong to the token's namespace, whichever one the page is in. */
export default function Account() {
  const state = useSession()
  const name = useOwnName()
  if (state.kind === 'out') return null
  const { home, path, accessor } = state.who
  return (
    <div>
      <PageHead title="Your account" about={`Signed in as ${name}${home && ` in the namespace ${home}`}.`} />
      <div className="stack account" key={accessor}>
        <Password loginPath={path} namespace={home} />
        <Authenticators namespace={home} />
        <Passkeys namespace={home} />
      </div>
    </div>
  )
}

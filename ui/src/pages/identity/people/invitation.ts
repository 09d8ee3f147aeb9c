import { shellQuote } from '../../../kit/shell'

export interface Invitee {
  address: string
  namespace: string
  mount: string
  name: string
}

/** The commands name the context, so that a VAULT_ADDR for another server never gets the password. */
function laptopCommands({ address, namespace, mount, name }: Invitee) {
  const context = new URL(address).hostname.replace(/[^\w.-]/g, '').slice(0, 64)
  const inNamespace = namespace && ` -namespace=${shellQuote(namespace)}`
  const atPath = mount === 'userpass' ? '' : ` -path=${shellQuote(mount)}`
  const username = name.replace(/^@/, '\\@') // otherwise it names a file

  return [
    `vault context add -address=${shellQuote(address)}${inNamespace} ${context}`,
    `vault context use ${context}`,
    `vault login -context=${context} -method=userpass${atPath} -no-print username=${shellQuote(username)}`,
  ].join(' &&\n')
}

/** The message for a new person. The browser comes first, because the CLI cannot set up an authenticator app. */
export function invitation(invitee: Invitee) {
  const { address, namespace, mount, name } = invitee
  const query = new URLSearchParams({ with: `userpass@${mount}`, ...(namespace && { namespace }) })

  return [
    `Sign in to Strongroom as ${name}. You get the password separately.\n${address}/ui/?${query}`,
    `After that, you can also use Strongroom's vault command on your laptop:\n${laptopCommands(invitee)}`,
  ].join('\n\n')
}

// Names for issuers and certificates, so that no page shows a UUID in their place.

/** The common name in a subject of RFC 2253, such as "CN=Acme\, Inc.,O=Acme". Empty if there is none. */
export function commonName(subject = ''): string {
  const attribute = subject.match(/(?:\\.|[^\\,+])+/g)?.find((part) => part.startsWith('CN='))
  return attribute?.slice(3).replace(/\\(.)/g, '$1') ?? ''
}

interface Named {
  issuer_name: string
  subject: string
  serial_number: string
}

const plainLabel = (issuer: Named) => issuer.issuer_name || commonName(issuer.subject) || issuer.subject || issuer.serial_number

/** An issuer's name, or else its common name. Unnamed issuers with the same common name also get the start of their serial numbers. */
export function issuerLabel(issuer: Named, all: Named[]): string {
  const label = plainLabel(issuer)
  const ambiguous = !issuer.issuer_name && all.some((other) => other !== issuer && plainLabel(other) === label)
  return ambiguous ? `${label} (${issuer.serial_number.slice(0, 8)})` : label
}

/** Proposes a valid issuer name that is not `taken`: "Example Root CA" becomes "example-root-ca". */
export function proposeName(name: string, taken: string[]): string {
  const base = name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^a-z0-9_]+/g, '-')
    .replace(/^-|-$/g, '')
  let proposal = base
  for (let n = 2; base && (proposal === 'default' || taken.includes(proposal)); n++) proposal = `${base}-${n}`
  return proposal
}

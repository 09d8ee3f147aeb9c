// Reads the few fields of certificates, CSRs and CRLs (RFC 5280, RFC 2986) that the pages show. It verifies nothing.

/** A DER element. */
interface Element {
  tag: number
  content: Uint8Array
}

const tags = { integer: 0x02, utcTime: 0x17, generalizedTime: 0x18, sequence: 0x30, explicit0: 0xa0 }
const oids = { commonName: '550403', crlNumber: '551d14' }

/** The elements that follow each other in `bytes`. It stops at one that is truncated. */
function elements(bytes: Uint8Array = new Uint8Array()): Element[] {
  const all: Element[] = []
  for (let at = 0; at + 2 <= bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at, at + 2)
    const start = at + 2 + (first < 0x80 ? 0 : first - 0x80)
    const length = first < 0x80 ? first : bytes.subarray(at + 2, start).reduce((n, byte) => n * 256 + byte, 0)
    at = start + length
    if (at <= bytes.length) all.push({ tag, content: bytes.subarray(start, at) })
  }
  return all
}

const children = (parent?: Element) => elements(parent?.content)
const hex = (of?: Element) => Array.from(of?.content ?? [], (byte) => byte.toString(16).padStart(2, '0')).join('')
const text = (of?: Element) => new TextDecoder().decode(of?.content)

/** The signed fields of the first PEM block whose type matches. Empty if there is none, or if it is malformed. */
function signedFields(pem: string, type: string): Element[] {
  const base64 = new RegExp(`-----BEGIN ${type}-----([^-]*)-----END`).exec(pem)?.[1] ?? ''
  try {
    const [outer] = elements(Uint8Array.from(atob(base64), (c) => c.charCodeAt(0)))
    return children(children(outer)[0])
  } catch {
    return []
  }
}

function commonNameIn(name?: Element): string {
  const attributes = children(name).flatMap(children).map(children)
  return text(attributes.find(([oid]) => hex(oid) === oids.commonName)?.[1])
}

/** The common name of the first certificate in `pem`, or "". */
export function certificateName(pem: string): string {
  const [, , , , subject] = signedFields(pem, 'CERTIFICATE').filter((field) => field.tag !== tags.explicit0)
  return commonNameIn(subject)
}

/** The common name that a CSR asks for, or "". */
export const csrName = (pem: string) => commonNameIn(signedFields(pem, '(?:NEW )?CERTIFICATE REQUEST')[1])

/** Converts a time to RFC 3339. */
function time(of: Element): string {
  const digits = text(of)
  const century = of.tag === tags.generalizedTime ? '' : digits < '50' ? '20' : '19'
  return (century + digits).replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:$6')
}

/** When a CRL was issued and expires, its number, and how many certificates it lists. */
export function crlSummary(pem: string) {
  const fields = signedFields(pem, 'X509 CRL')
  const isTime = (field: Element) => field.tag === tags.utcTime || field.tag === tags.generalizedTime
  const [issued, expires] = fields.filter(isTime).map(time)
  const entries = fields.slice(fields.findIndex(isTime)).find((field) => field.tag === tags.sequence)
  const extensions = children(children(fields.find((field) => field.tag === tags.explicit0))[0]).map(children)
  const [number] = children(extensions.find(([oid]) => hex(oid) === oids.crlNumber)?.at(-1))
  return { issued, expires, revoked: children(entries).length, number: number?.tag === tags.integer ? BigInt(`0x0${hex(number)}`).toString() : undefined }
}

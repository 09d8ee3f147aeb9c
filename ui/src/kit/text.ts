import { labels } from './labels'

export const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1)

/** The label for an API name. */
export const words = (name: string) => {
  const s = name
    .replace(/^(user|group|bind|discover|upn|start)(dn|attr|filter|pass|domain|tls)$/, '$1_$2')
    .replace(/_attr$/, '_attribute')
    .replace(/_pass$/, '_password')
    .replace(/_cert$/, '_certificate')
    .replaceAll('_', ' ')
    .replace('kubernetes', 'Kubernetes')
    .replace(
      /\b(ttl|dns|dn|upn|id|db|url|ip|ca|pem|cidr|jwt|jwks|oidc|ocsp|tls|uri|san|hmac|crl|csr|oid)(s?)\b/g,
      (_, w: string, s: string) => w.toUpperCase() + s,
    )
  return labels.get(name) ?? capital(s)
}

/** A number with its noun: "1 entity", "2,000 entities". */
export const counted = (n: number, one: string, many = `${one}s`) => `${n.toLocaleString('en')} ${n === 1 ? one : many}`

import { useState } from 'react'
import type { Formed } from '../../api/answers'
import { writeIn } from '../../api/client'
import type { PkiCertificateInfo } from '../../api/generated'
import type { May } from '../../api/useGrants'
import { warn } from '../../kit'
import type { Guard } from '../../kit/guard'
import { intermediateHints } from './hints'
import { Issued } from './Issued'
import { withFullLifetime } from './lifetime'
import { type Issuer, useRefresh } from './pki'
import { RequestForm, types } from './RequestForm'

export type SigningPath = `issuer/${string}/sign-intermediate` | 'root/sign-intermediate'

/** The paths at which an issuer signs an intermediate. A policy may name any of them. */
export const signingPaths = ({ id, issuer_name, is_default }: Issuer): SigningPath[] => [
  ...[id, issuer_name, is_default && 'default'].filter(Boolean).map((ref) => `issuer/${ref}/sign-intermediate` as const),
  ...(is_default ? ['root/sign-intermediate' as const] : []),
]

export const signingPath = (issuer: Issuer, may: May) => signingPaths(issuer).find((path) => may(path, 'update'))

export async function signIntermediate(mount: string, path: SigningPath, body: Formed) {
  const { data, warnings } = await withFullLifetime(body, (body) =>
    path === 'root/sign-intermediate' ? writeIn('pki', mount, path, body) : writeIn('pki', mount, path, body),
  )
  warn(warnings)
  return data
}

/** Signs the CSR of a CA whose key is elsewhere. */
export function SignIntermediate({ mount, issuer, path }: { mount: string; issuer: Issuer; path: SigningPath }) {
  const refresh = useRefresh(mount)
  const [signed, setSigned] = useState<PkiCertificateInfo>()
  const send = async (body: Formed, guard: Guard) => {
    await guard.confirm({
      title: `Sign a CA with ${issuer.label}?`,
      text: 'The owner of this CSR can then issue certificates that your clients trust. Roles do not restrict those certificates; only name constraints do.',
      action: 'Sign',
    })
    setSigned(await signIntermediate(mount, path, body))
    await refresh()
  }
  return (
    <div className="stack">
      {signed && <Issued key={signed.serial_number} mount={mount} certificate={signed} />}
      <div className="card pad">
        <RequestForm
          mount={mount}
          route="issuer/{issuer_ref}/sign-intermediate"
          action="Sign intermediate"
          hints={intermediateHints}
          first={{ csr: types.string, ttl: types.duration, max_path_length: types.integer, permitted_dns_domains: types.list, use_csr_values: types.boolean }}
          required={['csr']}
          propose={(typed) => ({ ttl: typed.not_after ? '' : '1825d', use_csr_values: 'true', max_path_length: '0' })}
          send={send}
        />
      </div>
    </div>
  )
}

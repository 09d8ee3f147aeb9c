import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { read } from '../../api/client'
import { Facts, Loaded } from '../../kit/parts'
import { Copyable } from '../engines/Credentials'
import { engineKey } from '../engines/records'
import { mount } from './collections'

/** The URLs of a provider, after the facts `before`. They come from its discovery document, which needs no permission. */
export function Endpoints({ provider, before = [] }: { provider: string; before?: [string, ReactNode][] }) {
  const found = useQuery({
    queryKey: [...engineKey(mount), 'discovery', provider],
    queryFn: ({ signal }) => read(`identity/oidc/provider/${provider}/.well-known/openid-configuration`, { signal }),
  })
  const fact = (label: string, text: string): [string, ReactNode] => [label, <Copyable text={text} what={label} />]
  const { data } = found
  const main = data && [
    fact('Issuer URL', data.issuer),
    fact('Discovery URL', `${data.issuer}/.well-known/openid-configuration`),
    fact('Scopes', data.scopes_supported.join(' ')),
  ]
  return (
    <>
      <Facts of={[...before, ...(main ?? [])]} />
      <Loaded of={found}>
        {(d) => (
          <details className="fold">
            <summary>Endpoints for applications without discovery</summary>
            <div className="stack">
              <Facts
                of={[
                  fact('Authorization URL', d.authorization_endpoint),
                  fact('Token URL', d.token_endpoint),
                  fact('User info URL', d.userinfo_endpoint),
                  fact('JWKS URL', d.jwks_uri),
                ]}
              />
            </div>
          </details>
        )}
      </Loaded>
    </>
  )
}

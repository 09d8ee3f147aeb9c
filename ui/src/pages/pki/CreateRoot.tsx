import type { Formed } from '../../api/answers'
import { writeIn } from '../../api/client'
import { PageHead, warn } from '../../kit'
import { Allowed } from '../../kit/Settings'
import { caHints } from './hints'
import { withFullLifetime } from './lifetime'
import { useOpenIssuer, useProposeName } from './newIssuer'
import { Back } from './parts'
import { RequestForm, types } from './RequestForm'

export function CreateRoot({ mount }: { mount: string }) {
  const propose = useProposeName(mount)
  const open = useOpenIssuer(mount)
  const send = async (body: Formed) => {
    const { data, warnings } = await withFullLifetime(body, (body) => writeIn('pki', mount, 'root/generate/internal', body))
    warn(warnings)
    await open(data.issuer_id)
  }
  return (
    <div>
      <PageHead
        above={<Back mount={mount} />}
        title="Create a root"
        about="A root is a self-signed CA certificate. The key that this form generates leaves the server only in snapshots and exports of the whole cluster. To create a root with an exportable key, use the command line."
      />
      <Allowed path={`${mount}root/generate/internal`} what="update" to="not create a root here">
        <div className="card pad">
          <RequestForm
            mount={mount}
            route="root/generate/{type}"
            action="Create"
            hints={caHints}
            first={{ common_name: types.string, issuer_name: types.string, ttl: types.duration, key_type: types.keyType }}
            required={['common_name']}
            propose={(typed) => ({ ttl: typed.not_after ? '' : '3650d', issuer_name: propose(typed.common_name ?? '') })}
            send={send}
          />
        </div>
      </Allowed>
    </div>
  )
}

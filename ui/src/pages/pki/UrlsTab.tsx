import type { May } from '../../api/useGrants'
import { Button } from '../../kit'
import { useCommands } from '../engines/commands'
import { ConfigCard } from './ConfigCard'
import { clusterHints, urlHints } from './configHints'

/** The URLs that new certificates contain (AIA), and the addresses that their templates use. */
export function UrlsTab({ mount, may }: { mount: string; may: May }) {
  const { base } = useCommands(mount)
  const ownUrls = {
    issuing_certificates: `${base}/issuer/{{issuer_id}}/der`,
    crl_distribution_points: `${base}/issuer/{{issuer_id}}/crl/der`,
    ocsp_servers: `${base}/ocsp`,
    enable_templating: 'true',
  }
  return (
    <div className="stack">
      {may('config/urls', 'read') && (
        <ConfigCard
          mount={mount}
          path="config/urls"
          title="URLs in certificates"
          about="Clients use these URLs to find the issuer and to check for revocation. A change applies only to new certificates."
          hints={urlHints}
          first={Object.keys(ownUrls)}
          above={(fill) =>
            may('config/urls', 'update') && (
              <div>
                <Button small onPress={() => fill(ownUrls)}>
                  Fill in this server’s URLs
                </Button>
              </div>
            )
          }
        />
      )}
      {may('config/cluster', 'read') && (
        <ConfigCard mount={mount} path="config/cluster" title="Addresses of this engine" hints={clusterHints} first={['path', 'aia_path']} />
      )}
    </div>
  )
}

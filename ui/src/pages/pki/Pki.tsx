import { useGrants } from '../../api/useGrants'
import { Loading, PageHead } from '../../kit'
import { Tabs, Trail } from '../../kit/parts'
import { useRecordAddress } from '../engines/Overview'
import { RecordList } from '../engines/RecordList'
import { AcmeTab } from './AcmeTab'
import { CertificateList } from './CertificateList'
import { CertificatePage } from './CertificatePage'
import { CreateIntermediate } from './CreateIntermediate'
import { CreateRoot } from './CreateRoot'
import { CrlTab } from './CrlTab'
import { ExpiringCard } from './ExpiringCard'
import { ImportIssuer } from './ImportIssuer'
import { IssuerList } from './IssuerList'
import { IssuerPage } from './IssuerPage'
import { RolePage, roles } from './RolePage'
import { TidyTab } from './TidyTab'
import { UrlsTab } from './UrlsTab'

/** The pages of a PKI engine. Below the mount, they are at root, intermediate, import, roles, roles/NAME, issuers/REF and certs/SERIAL. */
export default function Pki({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (id === 'root') return <CreateRoot mount={mount} />
  if (id === 'intermediate') return <CreateIntermediate mount={mount} />
  if (id === 'import') return <ImportIssuer mount={mount} />
  if (id === 'roles') return <RolePage key={path} mount={mount} name={name} />
  if (id === 'issuers' && name) return <IssuerPage key={path} mount={mount} reference={name} />
  if (id === 'certs' && name) return <CertificatePage key={path} mount={mount} serial={name} />
  return (
    <div>
      <PageHead
        above={<Trail steps={[{ label: 'Secrets', link: { to: '/secrets' } }]} />}
        title={mount}
        about="Certificate authority: issuers, roles and issued certificates."
      />
      <EngineTabs mount={mount} />
    </div>
  )
}

const paths = ['roles/', 'certs/', 'certs/detailed/', 'config/urls', 'config/cluster', 'config/crl', 'crl/rotate', 'config/acme', 'acme/new-eab']
const tidyPaths = ['tidy', 'tidy-status', 'tidy-cancel', 'config/auto-tidy']

function EngineTabs({ mount }: { mount: string }) {
  const may = useGrants(mount, [...paths, ...tidyPaths])
  if (!may) return <Loading />
  const mayScan = may('certs/detailed/', 'list')
  const roleList = <RecordList mount={mount} of={roles} optional={false} />
  // A token that only uses roles came for them.
  const rolesFirst = !may('roles/', 'list')
  const overview = () => (
    <div className="stack">
      {rolesFirst && roleList}
      <IssuerList mount={mount} />
      {!rolesFirst && roleList}
      <ExpiringCard mount={mount} scan={mayScan} />
    </div>
  )
  const hasUrls = may('config/urls', 'read') || may('config/cluster', 'read')
  const hasAcme = may('config/acme', 'read') || may('acme/new-eab', 'update')
  const hasTidy = may('tidy', 'update') || may('tidy-status', 'read') || may('config/auto-tidy', 'read')
  return (
    <Tabs
      label="About this engine"
      tabs={[
        { id: 'overview', label: 'Overview', show: overview },
        { id: 'certificates', label: 'Certificates', show: () => <CertificateList mount={mount} mayList={mayScan || may('certs/', 'list')} /> },
        { id: 'crl', label: 'CRL', show: () => <CrlTab mount={mount} may={may} /> },
        hasUrls && { id: 'urls', label: 'URLs', show: () => <UrlsTab mount={mount} may={may} /> },
        hasAcme && { id: 'acme', label: 'ACME', show: () => <AcmeTab mount={mount} may={may} /> },
        hasTidy && { id: 'tidy', label: 'Tidy', show: () => <TidyTab mount={mount} may={may} /> },
      ]}
    />
  )
}

import { useQuery } from '@tanstack/react-query'
import { Navigate } from '@tanstack/react-router'
import { useRef, useState } from 'react'
import type { PkiIssuerShown } from '../../api/generated'
import { useGrants } from '../../api/useGrants'
import { Badge, Button, Empty, Loading, PageHead } from '../../kit'
import { Card, Facts, Loaded, Tabs } from '../../kit/parts'
import { When } from '../../kit/When'
import { useCommands } from '../engines/commands'
import { pageLink } from '../engines/records'
import { IssuerSettings } from './IssuerSettings'
import { useSaveIssuer } from './issuerEdits'
import { MakeDefault } from './MakeDefault'
import { Back, Copyable, certificateFacts, joinPem, Pem } from './parts'
import { type Issuer, issuerChain, issuers } from './pki'
import { RenameIssuer } from './RenameIssuer'
import { SignIntermediate, type SigningPath, signingPath, signingPaths } from './SignIntermediate'

/** The page of an issuer. `reference` is its ID, its name or "default". Its details are public, so the page needs no rights. */
export function IssuerPage({ mount, reference }: { mount: string; reference: string }) {
  const found = useQuery(issuers(mount))
  return (
    <Loaded of={found}>
      {(all) => {
        const issuer = all.find((i) => i.id === reference || i.issuer_name === reference || (i.is_default && reference === 'default'))
        // A name can change. Switching to the ID later would remount the page and drop its input.
        if (issuer && issuer.id !== reference) return <Navigate {...pageLink(mount, `issuers/${issuer.id}`)} search replace />
        if (issuer) return <Page mount={mount} issuer={issuer} />
        if (found.isFetching) return <Loading />
        return (
          <Empty icon="server" title="There is no such issuer">
            <p>It may have been deleted.</p>
          </Empty>
        )
      }}
    </Loaded>
  )
}

/** A new name or default changes the paths to check. The previous result applies meanwhile, so that the tabs keep their input. */
function useRights(mount: string, issuer: Issuer) {
  const path = `issuer/${issuer.id}`
  const may = useGrants(mount, [path, ...signingPaths(issuer)])
  const rights = useRef<{ mayRead: boolean; signAt?: SigningPath }>(undefined)
  if (may) rights.current = { mayRead: may(path, 'read'), signAt: signingPath(issuer, may) }
  return rights.current
}

function Page({ mount, issuer }: { mount: string; issuer: Issuer }) {
  const chain = useQuery(issuerChain(mount, issuer.id))
  const rights = useRights(mount, issuer)
  const save = useSaveIssuer(mount, issuer.id)
  const [renaming, setRenaming] = useState(false)
  if (!rights) return <Loading />
  const revoked = !!chain.data?.revocation_time
  const signAt = issuer.key_id && !revoked ? rights.signAt : undefined
  return (
    <div>
      <PageHead
        above={<Back mount={mount} />}
        title={<span className="break">{issuer.label}</span>}
        about={
          <span className="row">
            Issuer{issuer.is_default && <Badge kind="accent">default</Badge>}
            {revoked && <Badge kind="bad">revoked</Badge>}
          </span>
        }
      >
        {!revoked && <MakeDefault mount={mount} issuer={issuer} />}
        {save && (
          <Button icon="edit" onPress={() => setRenaming(true)}>
            Rename…
          </Button>
        )}
      </PageHead>
      <Tabs
        label="Issuer"
        tabs={[
          { id: 'details', label: 'Details', show: () => <Loaded of={chain}>{(data) => <Details mount={mount} issuer={issuer} chain={data} />}</Loaded> },
          signAt && { id: 'sign', label: 'Sign an intermediate', show: () => <SignIntermediate mount={mount} issuer={issuer} path={signAt} /> },
          rights.mayRead && { id: 'settings', label: 'Settings', show: () => <IssuerSettings mount={mount} issuer={issuer} /> },
        ]}
      />
      {renaming && save && <RenameIssuer mount={mount} issuer={issuer} save={save} onClose={() => setRenaming(false)} />}
    </div>
  )
}

function Details({ mount, issuer, chain }: { mount: string; issuer: Issuer; chain: PkiIssuerShown }) {
  const { base } = useCommands(mount)
  return (
    <Card title="About this issuer">
      <Facts
        of={[
          ...certificateFacts(issuer),
          ['Revoked', chain.revocation_time > 0 && <When at={chain.revocation_time * 1000} />],
          ['Key', issuer.key_id ? 'stored in this engine' : 'not on this server, so the issuer cannot sign'],
          ['ID', <Copyable text={issuer.id} what="ID" />],
          ['Public URL', <Copyable text={`${base}/issuer/${issuer.issuer_name || issuer.id}/pem`} what="URL" />],
        ]}
      />
      <div className="pems">
        <Pem title="Certificate" text={chain.certificate} file={`${issuer.label}.pem`} />
        {chain.ca_chain.length > 1 && <Pem title="Chain" text={joinPem(chain.ca_chain)} file={`${issuer.label}-chain.pem`} />}
      </div>
    </Card>
  )
}

import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { writeIn } from '../../api/client'
import { explain } from '../../api/errors'
import { toast, warn } from '../../kit'
import { pageLink } from '../engines/records'
import { renaming, useSaveIssuer } from './issuerEdits'
import { proposeName } from './names'
import { issuers, useRefresh } from './pki'

// What the pages that create or import an issuer share.

/** Returns a function that proposes a free issuer name for a common name. */
export function useProposeName(mount: string) {
  const taken = useQuery(issuers(mount)).data?.map((i) => i.issuer_name) ?? []
  return (commonName: string) => proposeName(commonName, taken)
}

/** Returns a function that leaves the form for the page of the new issuer. */
export function useOpenIssuer(mount: string) {
  const refresh = useRefresh(mount)
  const navigate = useNavigate()
  return async (id: string) => {
    await refresh()
    await navigate({ ...pageLink(mount, `issuers/${id}`), ignoreBlocker: true })
  }
}

/** Imports an issuer, names it and opens its page. The API needs a second request for the name, which not every token may send. */
export function useImport(mount: string) {
  const save = useSaveIssuer(mount)
  const open = useOpenIssuer(mount)
  const refresh = useRefresh(mount)
  const finish = async (id: string | undefined, name: string, problem: string) => {
    if (!id) {
      await refresh()
      throw new Error(problem)
    }
    if (name.trim()) await save?.(id, renaming(name)).catch((e) => toast(`The issuer was imported without a name: ${explain(e).what}`, 'bad'))
    await open(id)
  }
  return {
    mayName: !!save,
    /** Imports the certificate for a CSR of this engine, with its chain. */
    signed: async (certificate: string, name: string) => {
      const { data, warnings } = await writeIn('pki', mount, 'intermediate/set-signed', { certificate })
      warn(warnings)
      const id = data.imported_issuers.find((imported) => data.mapping[imported])
      await finish(
        id,
        name,
        'The input contains no new certificate for any of this engine’s keys. Paste the certificate that the CA issued from this engine’s CSR.',
      )
    },
    /** Imports certificates and keys. The name goes to the issuer that has a key, or else to the first. */
    bundle: async (bundle: string, name: string) => {
      const { data, warnings } = await writeIn('pki', mount, 'issuers/import/bundle', { pem_bundle: bundle })
      warn(warnings)
      const id = data.imported_issuers.find((imported) => data.mapping[imported]) ?? data.imported_issuers[0]
      const completed = data.existing_issuers.find((existing) => data.imported_keys.includes(data.mapping[existing] ?? ''))
      if (!id && completed) return open(completed)
      await finish(id, name, `The bundle contains no new CA certificate.${data.imported_keys.length > 0 ? ' The private key in the bundle was imported.' : ''}`)
    },
  }
}

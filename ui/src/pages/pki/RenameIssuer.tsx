import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Dialog, Note, TextField, toast } from '../../kit'
import { ActForm } from '../../kit/parts'
import { renaming, type SaveIssuer } from './issuerEdits'
import { commonName, proposeName } from './names'
import { type Issuer, issuers, useRefresh } from './pki'

export function RenameIssuer({ mount, issuer, save, onClose }: { mount: string; issuer: Issuer; save: SaveIssuer; onClose: () => void }) {
  const refresh = useRefresh(mount)
  const taken = useQuery(issuers(mount)).data?.map((i) => i.issuer_name) ?? []
  const [name, setName] = useState(issuer.issuer_name || proposeName(commonName(issuer.subject), taken))
  const rename = async () => {
    await save(issuer.id, renaming(name))
    await refresh()
    toast('Issuer renamed.')
    onClose()
  }
  return (
    <Dialog title={`Rename ${issuer.label}`} onClose={onClose}>
      <ActForm action="Rename" cancel={onClose} disabled={name.trim() === issuer.issuer_name} onSubmit={rename}>
        <TextField
          label="Issuer name"
          field="issuer_name"
          hint="Letters, digits, dots, dashes and underscores."
          value={name}
          onChange={setName}
          code
          autoFocus
        />
        {issuer.issuer_name && (
          <Note kind="warn">Roles, policies and URLs that refer to “{issuer.issuer_name}” by name stop working until you update them.</Note>
        )}
      </ActForm>
    </Dialog>
  )
}

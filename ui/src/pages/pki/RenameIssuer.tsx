import { useState } from 'react'
import { Dialog, Note, TextField, toast } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Loaded } from '../../kit/parts'
import { renaming, type SaveIssuer } from './issuerEdits'
import { commonName, proposeName } from './names'
import { type Issuer, issuers, listIssuers, useRefresh } from './pki'

interface Props {
  mount: string
  issuer: Issuer
  save: SaveIssuer
  onClose: () => void
}

/** It reads the public list of issuers, because a token that may patch an issuer need not be allowed to read it. */
export function RenameIssuer(props: Props) {
  const { mount, issuer, onClose } = props
  const found = useFresh(issuers(mount))
  return (
    <Dialog title={`Rename ${issuer.label}`} onClose={onClose}>
      <Loaded of={found}>{(all) => <Form {...props} issuer={all.find((i) => i.id === issuer.id) ?? issuer} taken={all.map((i) => i.issuer_name)} />}</Loaded>
    </Dialog>
  )
}

function Form({ mount, issuer, taken, save, onClose }: Props & { taken: string[] }) {
  const refresh = useRefresh(mount)
  const [seen] = useState(issuer.issuer_name)
  const [name, setName] = useState(seen || proposeName(commonName(issuer.subject), taken))

  const rename = async (guard: Guard) => {
    const theirs = (await listIssuers(mount)).find((i) => i.id === issuer.id)?.issuer_name ?? seen
    const isConflict = theirs !== seen && theirs !== name.trim()
    const winner = isConflict ? await guard.resolve([{ field: 'issuer_name', label: 'Issuer name', mine: name, theirs }]) : 'mine'
    if (winner === 'mine') await save(issuer.id, renaming(name))

    await refresh()
    toast(winner === 'mine' ? 'Issuer renamed.' : 'Nothing was saved.')
    onClose()
  }

  return (
    <ActForm action="Rename" cancel={onClose} disabled={name.trim() === issuer.issuer_name} onSubmit={rename}>
      <TextField label="Issuer name" field="issuer_name" hint="Letters, digits, dots, dashes and underscores." value={name} onChange={setName} code autoFocus />
      {issuer.issuer_name && <Note kind="warn">Roles, policies and URLs that refer to “{issuer.issuer_name}” by name stop working until you update them.</Note>}
    </ActForm>
  )
}

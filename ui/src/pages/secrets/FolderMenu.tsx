import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Menu, type MenuEntry } from '../../kit'
import { DeleteFolder } from './DeleteFolder'
import { at, type Kv } from './kv'
import { TransferFolder } from './TransferFolder'

/** The actions on a whole folder. Their dialogs stay open when the folder becomes empty. */
export function FolderMenu({ kv, folder, hasSecrets }: { kv: Kv; folder: string; hasSecrets: boolean }) {
  const [dialog, setDialog] = useState<'transfer' | 'delete' | 'purge'>()
  const close = () => setDialog(undefined)

  const anySecret = `${folder}new-secret`
  const mayCreate = useMay(at.data(kv, anySecret), 'create')
  const mayDelete = useMay(at.data(kv, anySecret), 'delete')
  const mayPurge = useMay(at.metadata(kv, anySecret), 'delete')

  const entries: MenuEntry[] = []
  if (mayCreate) entries.push({ label: 'Copy or move…', icon: 'copy', run: () => setDialog('transfer') })
  if (kv.v2 && mayDelete) entries.push({ label: 'Delete current versions…', icon: 'trash', run: () => setDialog('delete') })
  if (mayPurge) entries.push({ label: 'Delete folder…', icon: 'trash', bad: true, run: () => setDialog('purge') })

  return (
    <>
      {hasSecrets && entries.length > 0 && <Menu label="More about this folder" entries={entries} />}
      {dialog === 'transfer' && <TransferFolder kv={kv} folder={folder} onClose={close} />}
      {dialog && dialog !== 'transfer' && <DeleteFolder kv={kv} folder={folder} permanent={dialog === 'purge'} onClose={close} />}
    </>
  )
}

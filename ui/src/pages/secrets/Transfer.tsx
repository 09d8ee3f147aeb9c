import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { trimTyped } from '../../api/names'
import { useMay } from '../../api/queries'
import { Dialog, Segments, TextField, toast } from '../../kit'
import type { Guard } from '../../kit/guard'
import { ActForm } from '../../kit/parts'
import { visible } from '../../kit/visible'
import { at, isBadPath, type Kv } from './kv'
import { moveQuestion } from './moveQuestion'
import { copySecret, moveSecret } from './transfer'

/** Copies a secret to another path of its engine, or moves it there. */
export function Transfer({ kv, path, onClose }: { kv: Kv; path: string; onClose: () => void }) {
  const client = useQueryClient()
  const navigate = useNavigate()
  const [to, setTo] = useState(path)
  const [what, setWhat] = useState<'copy' | 'move'>('copy')
  const mayMove = useMay(at.metadata(kv, path), 'delete')
  const target = trimTyped(to, path)
  const run = async (guard: Guard) => {
    if (what === 'copy') await copySecret(kv, path, target)
    else await moveSecret(kv, path, target, await guard.confirm(moveQuestion(path, target, { kv, secrets: [path] })))
    await client.invalidateQueries({ queryKey: ['kv', kv.mount] })
    toast(`${visible(path)} ${what === 'copy' ? 'copied' : 'moved'} to ${visible(target)}.`)
    onClose()
    void navigate({ to: '/secrets/$mount/show/$', params: { mount: kv.mount, _splat: target } })
  }
  return (
    <Dialog title="Copy or move" onClose={onClose}>
      <ActForm action={what === 'copy' ? 'Copy' : 'Move'} label="copy or move" cancel={onClose} disabled={target === path || isBadPath(target)} onSubmit={run}>
        {mayMove && (
          <Segments
            label="What to do"
            value={what}
            onChange={setWhat}
            options={[
              { value: 'copy', label: 'Copy' },
              { value: 'move', label: 'Move or rename' },
            ]}
          />
        )}
        <TextField
          label="New path"
          hint={`Relative to ${kv.mount}. ${kv.v2 ? 'Readable versions are copied, up to the version limit.' : ''}`}
          value={to}
          onChange={setTo}
          code
          autoFocus
        />
      </ActForm>
    </Dialog>
  )
}

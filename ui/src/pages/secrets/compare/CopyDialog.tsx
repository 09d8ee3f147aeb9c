import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { explain } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import { Confirm, Name, Note, Select, toast } from '../../../kit'
import { Facts } from '../../../kit/parts'
import type { Kv } from '../kv'
import { type Copy, copyValue } from './copy'
import type { Row } from './rows'
import { useUnmountSignal } from './useComparison'

/** The copies that can go into one cell, one for each source. */
export interface CopyOffer {
  row: Row
  copies: Copy[]
}

interface Props {
  kv: Kv
  offer: CopyOffer
  refresh: (secret: string) => Promise<void>
  onClose: () => void
}

export function CopyDialog({ kv, offer: { row, copies }, refresh, onClose }: Props) {
  const client = useQueryClient()
  const dialogSignal = useUnmountSignal()
  const [chosen, choose] = useState('0')
  const copy = copies[Number(chosen)]
  if (!copy) return null

  const { key, source, target } = copy
  const replaces = Object.hasOwn(target.data, key)
  const options = copies.map((option, index) => {
    const letter = row.cells.find((cell) => cell.reading === option.source)?.letter
    const path = kv.mount + option.source.path
    return { value: String(index), label: row.differs ? `${path} (value ${letter})` : path }
  })
  const from = options.length > 1 ? <Select label="Copy from" hideLabel options={options} value={chosen} onChange={choose} /> : kv.mount + source.path

  // Closing the dialog cancels the checks. A write that is in flight finishes, and reports in a toast.
  const run = async (confirmed: Confirmed) => {
    try {
      await copyValue(copy, dialogSignal(), confirmed)
      toast(`${key} copied to ${target.path}.`)
    } catch (error) {
      const { aborted, reason } = dialogSignal()
      if (aborted && error !== reason) toast(explain(error).what, 'bad')
      throw error
    } finally {
      void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
      await refresh(row.secret)
    }
  }

  return (
    <Confirm
      title={replaces ? 'Replace this value?' : 'Copy this value?'}
      action={replaces ? 'Replace value' : 'Copy value'}
      look={replaces ? 'danger' : 'primary'}
      run={run}
      onClose={onClose}
    >
      <div className="stack compare-copy">
        <Facts
          of={[
            [
              'Key',
              <code key="key">
                <Name>{key}</Name>
              </code>,
            ],
            ['From', <Name key="from">{from}</Name>],
            ['To', <Name key="to">{kv.mount + target.path}</Name>],
          ]}
        />
        <p>{describeEffect(copy)}</p>
        {!kv.v2 && (
          <Note kind="warn">
            This engine has no versions. {replaces && 'The old value is lost. '}A change that someone saves at the same moment can be overwritten.
          </Note>
        )}
      </div>
    </Confirm>
  )
}

function describeEffect({ key, target }: Copy) {
  if (target.state === 'missing') return 'This creates the secret, with only this key.'
  if (Object.hasOwn(target.data, key)) return 'This replaces the current value. Other keys do not change.'
  return 'This adds the key, and replaces nothing.'
}

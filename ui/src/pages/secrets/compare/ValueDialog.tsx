import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { explain } from '../../../api/errors'
import type { Confirmed } from '../../../api/permits'
import { Confirm, Name, Note, Segments, Select, toast } from '../../../kit'
import { confirmPadding } from '../../../kit/confirmPadding'
import { useGuard } from '../../../kit/guard'
import { Facts } from '../../../kit/parts'
import { SecretArea } from '../../../kit/SecretArea'
import { visible } from '../../../kit/visible'
import { Generate } from '../Generate'
import { useUnmountSignal } from '../useUnmountSignal'
import { decodeValue } from '../valueText'
import { hasFormat } from './passwords'
import type { SecretSet } from './read'
import { type Cell, crossesProduction, type Row, suggestsCopy } from './rows'
import { copyValue, rebased, type Target, writeValue } from './write'

/** A cell that needs a value, and the cells that it can be copied from. */
export interface Offer {
  row: Row
  cell: Cell
  target: Target
  sources: Cell[]
}

interface Props {
  offer: Offer
  refresh: (secret: string) => Promise<SecretSet>
  onClose: () => void
}

const modes: { value: 'own' | 'copy'; label: string }[] = [
  { value: 'own', label: 'Its own value' },
  { value: 'copy', label: 'A copy' },
]

/** Fills a gap, or replaces a shared password. */
export function ValueDialog({ offer, refresh, onClose }: Props) {
  const { row, cell, sources } = offer
  const client = useQueryClient()
  const [guard, dialog] = useGuard()
  const dialogSignal = useUnmountSignal()
  const [target, setTarget] = useState(offer.target)
  const { kv, key, reading } = target
  const replaces = cell.state === 'found'

  const [mode, setMode] = useState<'own' | 'copy'>(suggestsCopy(row, cell, sources[0]) ? 'copy' : 'own')
  const [chosen, choose] = useState('0')
  const source = mode === 'copy' ? sources[Number(chosen)] : undefined
  const options = sources.map((option, index) => ({ value: String(index), label: kv.mount + option.reading.path }))

  const examples = (replaces ? [cell] : row.cells.filter((other) => other.state === 'found')).map((other) => other.reading.data[key])
  const mayGenerate = !examples.some(hasFormat)

  // A port that is a number in the other environments must not become a string here.
  const isJson = examples.length > 0 && row.cells.every((other) => other.state !== 'found' || typeof other.reading.data[key] !== 'string')
  const [text, setText] = useState('')
  const value = text === '' ? undefined : decodeValue(text, isJson ? 'json' : 'plain')

  // Closing the dialog cancels the checks. A write that is in flight finishes, and reports in a toast.
  const run = async (confirmed: Confirmed) => {
    if (!source) await confirmPadding(guard, [[key, value]])

    try {
      if (source) await copyValue(target, source.reading, dialogSignal(), confirmed)
      else await writeValue(target, value, dialogSignal(), confirmed)
      toast(`${visible(key)} ${source ? 'copied to' : 'saved in'} ${visible(reading.path)}.`)
    } catch (error) {
      const { aborted, reason } = dialogSignal()
      if (aborted && error !== reason) toast(explain(error).what, 'bad')
      throw error
    } finally {
      void client.invalidateQueries({ queryKey: ['kv', kv.mount] })
      const { readings } = await refresh(row.secret)
      setTarget(rebased(target, readings[row.cells.indexOf(cell)]))
    }
  }

  const ownAction = replaces ? 'Replace value' : 'Add value'
  return (
    <Confirm
      title={replaces ? 'Replace the shared password' : 'Add the missing key'}
      action={source ? 'Copy value' : ownAction}
      look={replaces ? 'danger' : 'primary'}
      disabled={!source && value === undefined}
      run={run}
      onClose={onClose}
    >
      <div className="stack compare-dialog">
        <Facts
          of={[
            [
              'Key',
              <code key="key">
                <Name>{key}</Name>
              </code>,
            ],
            ['Secret', <Name key="secret">{kv.mount + reading.path}</Name>],
          ]}
        />
        {sources.length > 0 && <Segments label="The key gets" value={mode} options={modes} onChange={setMode} />}
        {source ? (
          <Select label="Copy from" options={options} value={chosen} onChange={choose} />
        ) : (
          <div className="compare-value">
            <SecretArea label="Value" hint={!mayGenerate && describeFormat(isJson, replaces)} value={text} onChange={setText} />
            {mayGenerate && (
              <Generate label="Generate a value" onMake={setText}>
                Generate
              </Generate>
            )}
          </div>
        )}
        <p>{describeEffect(target, replaces)}</p>
        {source?.isPassword && crossesProduction(source.column, cell.column) && (
          <Note kind="warn">Production would share this password with another environment.</Note>
        )}
        {!kv.v2 && (
          <Note kind="warn">
            This engine has no versions. {replaces && 'The old value is lost. '}A change that someone saves at the same moment can be overwritten.
          </Note>
        )}
      </div>
      {dialog}
    </Confirm>
  )
}

function describeFormat(isJson: boolean, replaces: boolean) {
  const whole = replaces ? 'Your input replaces the whole value, not only a password in it.' : 'Enter the whole value, in the format of the other environments.'
  return isJson ? `${whole} It must be JSON.` : whole
}

function describeEffect({ reading, key }: Target, replaces: boolean) {
  if (replaces) return 'This replaces only the stored value. Also change the password in the service that checks it, or logins will fail.'
  if (reading.state === 'missing') return 'This creates the secret, with only this key.'
  return Object.hasOwn(reading.data, key) ? 'This replaces the empty value.' : 'This adds the key, and replaces nothing.'
}

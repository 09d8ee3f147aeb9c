import { useEffect, useState } from 'react'
import { Button } from './Button'
import { describePadding, splitPadding } from './padding'
import { markOf } from './visible'

// Space at either end of a secret is almost always a slip, and nobody sees it.

/** Shows a value with the space at its ends marked. The marks are not part of the text, so a selection copies the value. */
export function MarkedValue({ children }: { children: string }) {
  const { start, core, end } = splitPadding(children)
  return (
    <>
      <Marks of={start} />
      {core}
      <Marks of={end} />
    </>
  )
}

function Marks({ of }: { of: string }) {
  if (!of) return null

  const marks = [...of.replaceAll('\r\n', '\n')].map((character) => (character === '\n' ? '↵' : markOf(character))).join('')
  return (
    <>
      <span className="invisible padding" data-marks={marks} />
      <span className="padding-text">{of}</span>
    </>
  )
}

/** Tells of the space at the ends of an input's value, even while it is masked. */
export function PaddingNote({ value, onChange }: { value: unknown; onChange?: (value: string) => void }) {
  const description = describePadding(value)

  // Each space of a passphrase is at its end while it is typed, so wait for a pause.
  const [isDue, setDue] = useState(false)
  useEffect(() => {
    const timer = setTimeout(setDue, description ? 600 : 0, !!description)
    return () => clearTimeout(timer)
  }, [description])
  if (!description || !isDue || !onChange) return null

  return (
    <p className="padding-note">
      <span role="status">This value {description}.</span>
      <Button small onPress={() => onChange(splitPadding(String(value)).core)}>
        Trim
      </Button>
    </p>
  )
}

import type { ReactNode } from 'react'
import { markOf, splitAtHidden, type TextKind } from './visible'

/** Shows a name or path with its invisible characters marked. Anything but a string is shown as it is. */
export function Name({ children, kind = 'name' }: { children: ReactNode; kind?: TextKind }) {
  if (typeof children !== 'string') return children

  const parts = splitAtHidden(children, kind)
  if (parts.length === 1) return children

  // One element, so that a flex container puts no gaps between the parts.
  // biome-ignore lint/suspicious/noArrayIndexKey: a part has no other identity
  return <span>{parts.map((part, i) => (i % 2 === 0 ? part : <Invisible key={i} character={part} />))}</span>
}

/** A space stays in the text, so that a selection copies it. The style sheet draws its mark. */
function Invisible({ character }: { character: string }) {
  return character === ' ' ? <span className="invisible space"> </span> : <span className="invisible">{markOf(character)}</span>
}

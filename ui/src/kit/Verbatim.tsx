import { MarkedValue } from './PaddedValue'

/** A value with all its spaces and line breaks, which HTML would collapse. */
export function Verbatim({ children }: { children: string }) {
  return (
    <code className="break verbatim">
      <MarkedValue>{children}</MarkedValue>
    </code>
  )
}

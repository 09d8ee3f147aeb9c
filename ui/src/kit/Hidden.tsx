import { useState } from 'react'
import { Button, CopyButton } from '.'
import { ShownOnce } from './leaving'
import { Verbatim } from './Verbatim'

/** A masked secret. `what` names it: "password". Set `once` if the server cannot show it again. */
export function Hidden({ text, what, once }: { text: string; what: string; once?: boolean }) {
  const [shown, show] = useState(false)
  return (
    <span className="row">
      <Verbatim>{shown ? text : '•'.repeat(16)}</Verbatim>
      <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} the ${what}`} onPress={() => show(!shown)} />
      <CopyButton text={text} what={what} secret />
      {once && <ShownOnce secret={text} what={what} />}
    </span>
  )
}

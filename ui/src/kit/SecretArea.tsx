import { type ComponentProps, useState } from 'react'
import { Button, TextArea } from '.'

/** A masked input for a secret of several lines, such as a private key. A password input would drop the line breaks. */
export function SecretArea(props: ComponentProps<typeof TextArea>) {
  const [shown, show] = useState(false)
  return (
    <div className={shown ? 'secret-area' : 'secret-area masked'}>
      <TextArea {...props} rows={3} code />
      <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} ${props.label}`} onPress={() => show(!shown)} />
    </div>
  )
}

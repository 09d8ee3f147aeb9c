import { type ComponentProps, useState } from 'react'
import { Button, TextArea } from '.'
import { PaddingNote } from './PaddedValue'
import { valueInput } from './valueInput'

/** A masked input for a secret that may have several lines, such as a private key. A password input would drop the line breaks. */
export function SecretArea(props: ComponentProps<typeof TextArea> & { onChange: (value: string) => void }) {
  const [shown, show] = useState(false)
  return (
    <div className={shown ? 'secret-area' : 'secret-area masked'}>
      <TextArea {...props} {...valueInput(props.onChange)} rows={3} code />
      <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} ${props.label}`} onPress={() => show(!shown)} />
      <PaddingNote value={props.value} onChange={props.onChange} />
    </div>
  )
}

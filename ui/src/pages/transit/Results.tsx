import { useState } from 'react'
import type { TransitResult } from '../../api/generated'
import { Button, CopyButton, Note } from '../../kit'
import { ShownOnce } from '../../kit/leaving'
import { Verbatim } from '../../kit/Verbatim'
import { fromBase64 } from './transit'

/** The response of an operation. A plaintext is decoded, unless it is a data key, is binary, or `base64` is set. */
export function Results({ result, isDataKey, base64 }: { result: TransitResult; isDataKey: boolean; base64: boolean }) {
  const { valid, ciphertext, plaintext, signature, hmac } = result
  const decoded = plaintext === undefined || base64 || isDataKey ? undefined : fromBase64(plaintext)
  const name = isDataKey ? 'Key, in base64' : decoded === undefined ? 'Plaintext, in base64' : 'Plaintext'
  return (
    <div className="stack" role="status">
      {valid !== undefined && (
        <Note kind={valid ? 'good' : 'bad'}>
          {valid ? 'The signature or HMAC is valid for this input and key.' : 'The signature or HMAC is not valid for this input and key.'}
        </Note>
      )}
      {ciphertext && <Result name="Ciphertext" text={ciphertext} />}
      {plaintext !== undefined && <Result key={plaintext} secret name={name} text={decoded ?? plaintext} />}
      {isDataKey && ciphertext && <ShownOnce secret={ciphertext} what="encrypted data key" />}
      {signature && <Result name="Signature" text={signature} />}
      {hmac && <Result name="HMAC" text={hmac} />}
    </div>
  )
}

function Result({ name, text, secret }: { name: string; text: string; secret?: boolean }) {
  const [shown, show] = useState(!secret)
  const what = name.toLowerCase()
  return (
    <div className="stack-s">
      <span className="label">{name}</span>
      <div className="row">
        <Verbatim>{shown ? text : '•'.repeat(16)}</Verbatim>
        {secret && (
          <Button look="quiet" small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} the ${what}`} onPress={() => show(!shown)} />
        )}
        <CopyButton text={text} what={what} secret={secret} />
      </div>
    </div>
  )
}

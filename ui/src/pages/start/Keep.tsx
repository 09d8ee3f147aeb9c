import './start.css'
import { useEffect, useState } from 'react'
import { Button, Check, CopyButton, Note, save } from '../../kit'
import { decryptWith } from '../../kit/PgpKeys'

export interface Founded {
  shares: string[]
  rootToken: string
  recovery: boolean
  sharesUnseal: boolean
  threshold: number
  encrypted: boolean
  rootEncrypted: boolean
}

/** Shows what exists nowhere else, until its reader says of each part that it is kept. */
export function Keep({ founded, onKept }: { founded: Founded; onKept: () => void }) {
  const items = [
    ...founded.shares.map((value, i) => ({
      name: `${founded.recovery ? 'Recovery' : 'Unseal'} key share ${i + 1}`,
      file: `${founded.recovery ? 'recovery' : 'unseal'}-share-${i + 1}.txt`,
      value,
    })),
    { name: 'Initial root token', file: 'root-token.txt', value: founded.rootToken },
  ]
  const [kept, setKept] = useState<boolean[]>(() => items.map(() => false))
  const [shown, show] = useState(-1)
  useEffect(() => {
    // leaving now loses the keys of everything
    const ask = (e: BeforeUnloadEvent) => e.preventDefault()
    addEventListener('beforeunload', ask)
    return () => removeEventListener('beforeunload', ask)
  }, [])
  const mark = (index: number, on: boolean) => setKept((k) => k.map((v, j) => (j === index ? on : v)))
  const left = kept.filter((k) => !k).length
  return (
    <div className="front-card wide stack" role="region" aria-labelledby="keep">
      <div className="stack-s">
        <h1 id="keep">Save these now</h1>
        <Note kind="warn">
          The key shares and the root token are not shown again and cannot be recovered. {founded.threshold} of the {founded.shares.length} shares{' '}
          {!founded.recovery ? 'unseal the cluster' : founded.sharesUnseal ? 'unseal the cluster and decrypt every snapshot' : 'authorize recovery operations'}.
          Store each share in a different place.
        </Note>
        {founded.encrypted && (
          <Note>
            The shares are encrypted. Send each share to its owner. The owner decrypts the share with <code className="nowrap">{decryptWith}</code>.
            {founded.rootEncrypted ? ' The root token is encrypted too.' : ' The root token is not encrypted.'}
          </Note>
        )}
      </div>
      <ul className="keep">
        {items.map((item, i) => (
          <li key={item.name}>
            <div className="spread">
              <span className="label">{item.name}</span>
              <span className="row">
                <Button
                  look="quiet"
                  small
                  icon={shown === i ? 'eyeOff' : 'eye'}
                  aria-label={`${shown === i ? 'Hide' : 'Show'} ${item.name}`}
                  onPress={() => show(shown === i ? -1 : i)}
                />
                <CopyButton text={item.value} what={item.name} secret />
                <Button
                  look="quiet"
                  small
                  icon="download"
                  aria-label={`Download ${item.name}`}
                  onPress={() => {
                    save(item.file, `${item.value}\n`)
                    mark(i, true) // unlike a copy, which the next copy replaces
                  }}
                />
              </span>
            </div>
            <code className="keep-value">{shown === i ? item.value : '•'.repeat(24)}</code>
            <Check checked={!!kept[i]} onChange={(on) => mark(i, on)}>
              {item.name} is saved
            </Check>
          </li>
        ))}
      </ul>
      <p className="small muted">
        {founded.recovery ? 'The server is unsealed. The next step is to sign in.' : `Next, enter ${founded.threshold} of the shares to unseal the server.`}{' '}
        Revoke the root token once another way to sign in is set up.
      </p>
      <Button look="primary" wide isDisabled={left > 0} onPress={onKept}>
        {left > 0 ? `${left} left to save` : 'Continue'}
      </Button>
    </div>
  )
}

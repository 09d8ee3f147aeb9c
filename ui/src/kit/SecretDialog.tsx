import type { ReactNode } from 'react'
import { Button, CopyButton, capital, Dialog, Note, SecretField } from '.'
import { mayDiscard, ShownOnce } from './leaving'

/** Shows a new secret once. Closing the dialog asks first, unless the user has copied the secret. */
export function SecretDialog({
  title,
  what,
  secret,
  onClose,
  children,
}: {
  title: string
  what: string
  secret: string
  onClose: () => void
  children?: ReactNode
}) {
  const close = async () => (await mayDiscard()) && onClose()
  return (
    <Dialog title={title} onClose={close}>
      <Note kind="warn">The {what} is not shown again. Copy it now.</Note>
      <SecretField label={capital(what)} value={secret} readOnly />
      <div>
        <CopyButton text={secret} what={what} secret label="Copy" />
      </div>
      {children}
      <div className="buttons">
        <Button look="primary" onPress={close}>
          Done
        </Button>
      </div>
      <ShownOnce secret={secret} what={what} />
    </Dialog>
  )
}

import type { ReactNode } from 'react'
import { Dialog as AriaDialog, Heading, Modal, ModalOverlay } from 'react-aria-components'
import { Button } from './Button'
import { Name } from './Name'

/** A window over the page. Escape and the close button end it, unless `locked`. `title` is its heading. */
export function Dialog({
  title,
  onClose,
  children,
  wide,
  locked,
  alert,
}: {
  title: string
  onClose: () => void
  children: ReactNode
  wide?: boolean
  locked?: boolean
  alert?: boolean
}) {
  return (
    <ModalOverlay
      isOpen
      className="veil"
      isKeyboardDismissDisabled={locked}
      onOpenChange={(open) => {
        if (!open && !locked) onClose()
      }}
    >
      <Modal className={wide ? 'modal wide' : 'modal'}>
        <AriaDialog role={alert ? 'alertdialog' : 'dialog'}>
          <div className="spread">
            <Heading slot="title" level={2}>
              <Name kind="sentence">{title}</Name>
            </Heading>
            {!locked && <Button look="quiet" small icon="close" aria-label="Close" onPress={onClose} />}
          </div>
          {children}
        </AriaDialog>
      </Modal>
    </ModalOverlay>
  )
}

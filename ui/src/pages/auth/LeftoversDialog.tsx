import { Link } from '@tanstack/react-router'
import { useMay } from '../../api/queries'
import { Button, Dialog, Name } from '../../kit'
import { Snippet } from '../../kit/parts'
import { auditedEntity, leftoversOf } from './leftovers'

/** Shows the server's warnings after the deletion of a user. The page below must not refetch meanwhile, because its record is gone. */
export function LeftoversDialog({ title, warnings, onClose }: { title: string; warnings: string[]; onClose: () => void }) {
  const leftovers = leftoversOf(warnings)
  const entity = leftovers.map(auditedEntity).find(Boolean)
  const maySearch = useMay('sys/internal/audit/search', 'read', 'sudo')

  return (
    <Dialog title={title} onClose={onClose} wide>
      <div className="stack wrap-snippets">
        {leftovers.map(({ text, command }, i) => (
          <div key={command ?? text} className="stack-s">
            <p className="break">
              <Name kind="sentence">{text}</Name>
            </p>
            {command && <Snippet title={`Command ${i + 1}`} text={command} plain />}
          </div>
        ))}
        <p className="muted small">This page does not keep the list, so copy what you need.</p>
      </div>
      <div className="buttons">
        {entity && maySearch && (
          <Link className="button" to="/audit" search={{ name: entity, period: '' }} target="_blank">
            Open their audit log
          </Link>
        )}
        <Button look="primary" onPress={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  )
}

import { explain } from '../../api/errors'
import { Button, Dialog, Note } from '../../kit'
import { Omissions, Warnings } from '../../kit/report'
import { PolicyEffect } from './PolicyEffect'
import type { Draft, Preview } from './preview'

/** Shows the effect of a draft, and offers to save that draft. */
export function PreviewDialog({ preview, onSave, onClose }: { preview: Preview; onSave: (draft: Draft) => void; onClose: () => void }) {
  const { draft, response, error } = preview
  return (
    <Dialog title={`Effect of saving ${draft.name}`} onClose={onClose} wide>
      <div className="stack">
        {response ? (
          <>
            <Warnings of={response.warnings} />
            <PolicyEffect report={response.data} />
            <Omissions of={response.data.omissions} warnings={response.warnings} />
          </>
        ) : (
          <Note kind="warn">
            <p>The effect of this change could not be previewed. You can still save the policy.</p>
            <p>{explain(error).what}</p>
          </Note>
        )}
      </div>
      <div className="buttons">
        <Button onPress={onClose}>Keep editing</Button>
        <Button look="primary" onPress={() => onSave(draft)}>
          Save policy
        </Button>
      </div>
    </Dialog>
  )
}

import type { Question } from '../../kit/guard'
import { visible } from '../../kit/visible'
import { DeletionImpact } from '../kubernetes/DeletionImpact'
import type { Deletion } from '../kubernetes/impact'

/** In a title, a space after a slash would be marked as part of the name. */
const subjectOf = (from: string) => (from.endsWith('/') ? `the folder ${visible(from.slice(0, -1))}` : visible(from))

export const moveQuestion = (from: string, to: string, deletion: Deletion): Question => ({
  title: `Move ${subjectOf(from)} to ${visible(to)}?`,
  text: (
    <>
      The old path is deleted once its copy is verified. Applications that read the old path will fail. Access that was given there stays with the old path.
      Versions that expire start their period again.
      {deletion.kv.v2 && ' Versions are renumbered from 1, so a client that pins a version can get another value, or none.'}
      <DeletionImpact {...deletion} />
    </>
  ),
  action: 'Move',
})

import { dryRunPolicy, type PolicyOptions } from '../../api/access'
import { ApiError, isForbidden } from '../../api/errors'

export interface Draft {
  name: string
  text: string
  options?: PolicyOptions
}

/** A dry run with its draft. Confirming saves this draft, even if the editor's text changed while the request was in flight. */
export interface Preview {
  draft: Draft
  response?: Awaited<ReturnType<typeof dryRunPolicy>>
  error?: unknown
}

export const dryRunPath = (name: string) => `sys/access/dry-run/${name}`

/** Throws only if the policy is invalid: no other failure may prevent saving. */
export async function loadPreview(draft: Draft): Promise<Preview> {
  try {
    return { draft, response: await dryRunPolicy(draft.name, draft.text, draft.options) }
  } catch (error) {
    if (error instanceof ApiError && error.status === 400 && /failed to parse policy|policy is empty|policy name|cannot update/.test(error.message)) throw error
    return { draft, error }
  }
}

/** Whether the user should see the preview before the draft is saved. */
export const needsConfirmation = ({ response, error }: Preview) => (response ? response.data.total > 0 || !!response.warnings?.length : !isForbidden(error))

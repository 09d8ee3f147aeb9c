import { useQueryClient } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'
import { allows, capabilities, useMay } from '../../api/queries'
import { PreviewDialog } from './PreviewDialog'
import { type Draft, dryRunPath, loadPreview, needsConfirmation, type Preview } from './preview'

/** Puts a dry run in front of `store`. `run` executes each step and reports its error. */
export function usePreview(name: string, store: (draft: Draft) => Promise<void>, run: (step: () => Promise<void>) => void) {
  const client = useQueryClient()
  // A preview keeps the `store` of its draft, which does not know what was typed later.
  const [preview, setPreview] = useState<Preview & { store: typeof store }>()
  const allowed = useMay(name && dryRunPath(name), 'update', 'sudo')
  const mounted = useRef(false)
  useEffect(() => {
    mounted.current = true
    return () => {
      mounted.current = false
    }
  }, [])
  const checkAndStore = async (draft: Draft) => {
    const path = dryRunPath(draft.name)
    // `allowed` may not have loaded yet for a name that was just typed.
    const granted = await client.fetchQuery(capabilities([path])).catch(() => undefined)
    const result = allows(granted?.[path], 'update', 'sudo') && (await loadPreview(draft))
    if (!mounted.current) return // the user left without saving
    if (result && needsConfirmation(result)) setPreview({ ...result, store })
    else await store(draft)
  }
  const confirm = (draft: Draft) => {
    setPreview(undefined)
    if (preview) run(() => preview.store(draft))
  }
  return {
    allowed,
    show: (draft: Draft) => run(() => loadPreview(draft).then((result) => setPreview({ ...result, store }))),
    save: (draft: Draft) => run(() => checkAndStore(draft)),
    dialog: preview && <PreviewDialog preview={preview} onSave={confirm} onClose={() => setPreview(undefined)} />,
  }
}

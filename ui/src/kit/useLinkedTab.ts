import { useNavigate, useSearch } from '@tanstack/react-router'

/** The selected tab, which is a parameter of the URL. Hidden tabs keep their input, so selecting one never asks about unsaved changes. */
export function useLinkedTab(param = 'tab') {
  const linked = useSearch({ strict: false })[param]
  const navigate = useNavigate()
  const select = (id: string) => void navigate({ to: '.', search: (old) => ({ ...old, [param]: id }), replace: true, ignoreBlocker: true, resetScroll: false })
  return [linked, select] as const
}

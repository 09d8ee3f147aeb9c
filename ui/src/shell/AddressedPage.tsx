import { Outlet, useParams } from '@tanstack/react-router'
import { Note } from '../kit'
import { unaddressableName } from './address'

/** The page that the address names. It never opens the one that a browser would resolve the name to. */
export function AddressedPage() {
  const name = unaddressableName(useParams({ strict: false }))
  if (name === undefined) return <Outlet />

  return <Note kind="bad">A browser cannot open “{name}”, because one of its segments is empty, “.” or “..”. Go back and check the name.</Note>
}

import { Link } from '@tanstack/react-router'
import { useMay } from '../../api/queries'
import { at, type Kv } from '../secrets/kv'
import { useMaySeeSnapshot } from './snapshot'

export function useMayRecover(kv: Kv, path: string) {
  const maySee = useMaySeeSnapshot()
  return useMay(at.data(kv, path), 'read', 'recover') && maySee && !kv.own
}

/** Leads from a missing secret to its recovery, if the token may recover it. */
export function RecoverLink({ kv, path, version }: { kv: Kv; path: string; version?: number }) {
  if (!useMayRecover(kv, path)) return null
  return (
    <Link className="button" to="/recover" search={{ mount: kv.mount, path, version: version?.toString() }}>
      Recover it from a snapshot
    </Link>
  )
}

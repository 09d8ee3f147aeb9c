import { Link } from '@tanstack/react-router'
import { useMay } from '../../api/queries'
import { at, type Kv } from '../secrets/kv'
import { useMaySeeSnapshot } from './snapshot'

/** Leads from a secret that is gone to its recovery, if the token may recover it. */
export function RecoverLink({ kv, path }: { kv: Kv; path: string }) {
  const maySee = useMaySeeSnapshot()
  const mayRecover = useMay(at.data(kv, path), 'read', 'recover')
  if (kv.own || !maySee || !mayRecover) return null
  return (
    <Link className="button" to="/recover" search={{ mount: kv.mount, path }}>
      Recover it from a snapshot
    </Link>
  )
}

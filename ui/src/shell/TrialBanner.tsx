import { useQuery } from '@tanstack/react-query'
import { sealStatus } from '../api/queries'

/** A trial has production's name and data, so nothing else tells them apart. */
export function TrialBanner() {
  const { data } = useQuery({ ...sealStatus, refetchInterval: false, refetchOnMount: false }) // Gate polls
  if (!data?.trial) return null
  return (
    <p className="trial-banner" role="note">
      <strong>Trial mode.</strong> This is a test copy. It takes no backups and contacts no external systems. Changes here never reach production.
    </p>
  )
}

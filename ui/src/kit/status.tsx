import type { ReactNode } from 'react'
import { Icon, type IconName } from './icons'
import { Name } from './Name'

export function Note({ kind = 'info', children }: { kind?: 'info' | 'good' | 'warn' | 'bad'; children: ReactNode }) {
  const icon = ({ info: 'info', good: 'check', warn: 'warn', bad: 'warn' } as const)[kind]
  return (
    <div className={`note ${kind}`} role={kind === 'bad' ? 'alert' : undefined}>
      <Icon name={icon} />
      <div className="grow">{children}</div>
    </div>
  )
}

export function Empty({ icon, title, children }: { icon: IconName; title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <Icon name={icon} size={28} />
      <h2>{title}</h2>
      {children}
    </div>
  )
}

export function Badge({ kind, children }: { kind?: 'good' | 'bad' | 'warn' | 'accent'; children: ReactNode }) {
  return (
    <span className={kind ? `badge ${kind}` : 'badge'}>
      <Name>{children}</Name>
    </span>
  )
}

export function Loading({ what = 'Loading' }: { what?: string }) {
  return (
    <div className="spinner" role="status">
      {what}…
    </div>
  )
}

/** How many of how many, as a bar of parts and in words. */
export function Progress({ done, of, label }: { done: number; of: number; label: string }) {
  return (
    <div
      className="progress"
      role="progressbar"
      aria-label={label}
      aria-valuemin={0}
      aria-valuemax={of}
      aria-valuenow={done}
      aria-valuetext={`${done} of ${of}`}
    >
      {Array.from({ length: of }, (_, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: it has no other name, and stays in its place
        <i key={i} className={i < done ? 'done' : ''} />
      ))}
    </div>
  )
}

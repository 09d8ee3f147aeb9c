import type { ReactNode } from 'react'
import { Button as AriaButton, type ButtonProps } from 'react-aria-components'
import { Icon, type IconName } from './icons'

export type Look = 'primary' | 'danger' | 'quiet'

/** A button; with `icon` and no children it needs an aria-label. `busy` says that its work is under way. */
export function Button({
  look,
  icon,
  small,
  wide,
  busy,
  children,
  className,
  isDisabled,
  ...rest
}: Omit<ButtonProps, 'children' | 'className'> & {
  look?: Look
  icon?: IconName
  small?: boolean
  wide?: boolean
  busy?: boolean
  children?: ReactNode
  className?: string
}) {
  const names = ['button', look, small && 'small', wide && 'wide', icon && !children && 'icon', className].filter(Boolean).join(' ')
  return (
    <AriaButton {...rest} className={names} isDisabled={isDisabled || busy}>
      {icon && <Icon name={icon} />}
      {busy ? 'Working…' : children}
    </AriaButton>
  )
}

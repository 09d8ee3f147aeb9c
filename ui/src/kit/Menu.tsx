import type { ReactNode } from 'react'
import { Menu as AriaMenu, MenuItem, MenuTrigger, Popover } from 'react-aria-components'
import { Button, type Look } from './Button'
import { Icon, type IconName } from './icons'

export interface MenuEntry {
  label: string
  icon?: IconName
  bad?: boolean
  disabled?: boolean
  run: () => void
}

interface MenuProps {
  label: string
  entries: MenuEntry[]
  children?: ReactNode
  /** The default, three dots, means only "more actions". A menu with one purpose needs its own icon. */
  icon?: IconName
  look?: Look
  small?: boolean
}

/** A button that opens a list of things to do. Without `children` it shows only `icon`, and `label` names it. */
export function Menu({ label, entries, children, icon = 'more', look, small }: MenuProps) {
  return (
    <MenuTrigger>
      <Button look={look ?? (children ? undefined : 'quiet')} small={small} icon={children ? undefined : icon} aria-label={children ? undefined : label}>
        {children && (
          <>
            {children}
            <Icon name="down" size={14} />
          </>
        )}
      </Button>
      <Popover className="popover" placement="bottom end">
        <AriaMenu aria-label={label} onAction={(key) => entries[Number(key)]?.run()}>
          {entries.map((e, i) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: it has no other name, and stays in its place
            <MenuItem key={i} id={String(i)} textValue={e.label} isDisabled={e.disabled} className={e.bad ? 'bad' : ''}>
              {e.icon && <Icon name={e.icon} />}
              {e.label}
            </MenuItem>
          ))}
        </AriaMenu>
      </Popover>
    </MenuTrigger>
  )
}

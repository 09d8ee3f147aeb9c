import { Link, type LinkProps } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { Icon, type IconName, Name } from '../../kit'

export interface LinkRow {
  icon: IconName
  title: string
  detail?: string
  link: LinkProps
}

/** A section of the start page. `action` is a button below the rows. Without either, it is hidden. */
export function LinkList({ title, rows, action, look = 'plain' }: { title: string; rows: LinkRow[]; action?: ReactNode; look?: 'plain' | 'accent' | 'card' }) {
  if (rows.length === 0 && !action) return null
  return (
    <section className={`link-list ${look}`} aria-label={title}>
      <h2>
        <Name>{title}</Name>
      </h2>
      <ul>
        {rows.map(({ icon, title, detail, link }) => (
          <li key={title}>
            <Link {...link}>
              <Icon name={icon} />
              <span className="grow">
                <strong>
                  <Name>{title}</Name>
                </strong>{' '}
                {detail && <span className="small muted">{detail}</span>}
              </span>
              <Icon name="right" size={14} />
            </Link>
          </li>
        ))}
        {action && <li className="link-list-action">{action}</li>}
      </ul>
    </section>
  )
}

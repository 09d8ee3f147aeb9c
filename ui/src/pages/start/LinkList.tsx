import { Link, type LinkProps } from '@tanstack/react-router'
import { Icon, type IconName, Name } from '../../kit'

export interface LinkRow {
  icon: IconName
  title: string
  detail?: string
  link: LinkProps
}

/** A section of the start page. Without rows, it is hidden. */
export function LinkList({ title, rows, look = 'plain' }: { title: string; rows: LinkRow[]; look?: 'plain' | 'accent' | 'card' }) {
  if (rows.length === 0) return null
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
      </ul>
    </section>
  )
}

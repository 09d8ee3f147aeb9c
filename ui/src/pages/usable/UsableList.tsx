import { Link } from '@tanstack/react-router'
import { capital, Icon, type IconName, Name } from '../../kit'
import { itemLink, type UsableItem } from './usable'
import './usable.css'

function label({ mount, collection, kind, name, wildcard }: UsableItem) {
  if (!collection) return name.replace(/(^|\/)\*$/, '$1') || `All of ${mount}`
  return wildcard && name === '*' ? `Any ${kind}` : name
}

function icon({ collection, kind, wildcard }: UsableItem): IconName {
  if (!collection) return wildcard || kind === 'folder' ? 'folder' : 'key'
  return kind === 'key' ? 'key' : 'shield'
}

/** Links to items, each with what the token may do there. */
export function UsableList({ items }: { items: UsableItem[] }) {
  return (
    <ul className="usable">
      {items.map((item) => (
        <li key={`${item.collection} ${item.name}`}>
          <Link {...itemLink(item)}>
            <Icon name={icon(item)} />
            <span className="grow">
              <strong className="break">
                <Name>{label(item)}</Name>
              </strong>{' '}
              <span className="small muted">{capital(item.actions.join(', '))}</span>
            </span>
            <Icon name="right" size={14} />
          </Link>
        </li>
      ))}
    </ul>
  )
}

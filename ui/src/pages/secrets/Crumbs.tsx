import { Link } from '@tanstack/react-router'
import { Fragment } from 'react'
import { Icon, Name } from '../../kit'

/** The way from all engines down to the folder that a path is in; with `self`, the path itself as a link too; with `inside`, the path is a folder that the page is in. */
export function Crumbs({ mount, path, self, inside }: { mount: string; path: string; self?: boolean; inside?: boolean }) {
  const parts = path.split('/').filter(Boolean)
  const folders = inside ? parts : parts.slice(0, -1)
  const name = parts.at(-1)
  return (
    <nav className="crumbs" aria-label="Where this is">
      <ol>
        <li>
          <Link to="/secrets">Secrets</Link>
        </li>
        {(path !== '' || inside) && (
          <li>
            <Icon name="right" size={12} />
            <Link to="/secrets/$mount/list/$" params={{ mount, _splat: '' }}>
              <Name>{mount}</Name>
            </Link>
          </li>
        )}
        {folders.map((f, i) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: it has no other name, and stays in its place
          <Fragment key={i}>
            <li>
              <Icon name="right" size={12} />
              <Link to="/secrets/$mount/list/$" params={{ mount, _splat: `${folders.slice(0, i + 1).join('/')}/` }}>
                <Name>{f}</Name>
              </Link>
            </li>
          </Fragment>
        ))}
        {self && name && (
          <li>
            <Icon name="right" size={12} />
            <Link to="/secrets/$mount/show/$" params={{ mount, _splat: path }}>
              <Name>{name}</Name>
            </Link>
          </li>
        )}
      </ol>
    </nav>
  )
}

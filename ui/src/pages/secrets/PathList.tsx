import { counted, Name } from '../../kit'
import { visible } from '../../kit/visible'

const listed = 10

/** Paths in a sentence: "shop/db and 2 others". */
export function namePaths([first = '', ...others]: string[]) {
  return others.length > 0 ? `${visible(first)} and ${counted(others.length, 'other')}` : visible(first)
}

/** The first paths that an action affects, and the number of the others. */
export function PathList({ paths }: { paths: string[] }) {
  return (
    <ul className="break mono small">
      {paths.slice(0, listed).map((path) => (
        <li key={path}>
          <Name>{path}</Name>
        </li>
      ))}
      {paths.length > listed && <li>and {(paths.length - listed).toLocaleString('en')} more</li>}
    </ul>
  )
}

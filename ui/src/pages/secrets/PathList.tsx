import { Name } from '../../kit'

const listed = 10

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

import { type ReactNode, useEffect } from 'react'
import { Name } from './Name'
import { type TextKind, visible } from './visible'

/** The heading of a page, with what leads back above it and what can be done beside it. */
export function PageHead({
  title,
  kind,
  above,
  children,
  about,
}: {
  title: ReactNode
  kind?: TextKind
  above?: ReactNode
  children?: ReactNode
  about?: ReactNode
}) {
  useEffect(() => {
    if (typeof title === 'string') document.title = `${visible(title, kind)} · Strongroom`
    return () => {
      document.title = 'Strongroom'
    }
  }, [title, kind])
  return (
    <header className="page-head">
      {above}
      <div className="spread">
        <h1>
          <Name kind={kind}>{title}</Name>
        </h1>
        {children && <div className="row">{children}</div>}
      </div>
      {about && <p className="muted">{about}</p>}
    </header>
  )
}

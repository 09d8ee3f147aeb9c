import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { Button, CopyButton, Icon, save } from '../../kit'
import { Trail } from '../../kit/parts'
import { Expires, When } from '../../kit/When'
import { overviewLink, pageLink } from '../engines/records'
import './pki.css'

/** The breadcrumbs of a page below an engine. */
export const Back = ({ mount }: { mount: string }) => (
  <Trail
    steps={[
      { label: 'Secrets', link: { to: '/secrets' } },
      { label: mount, link: overviewLink(mount) },
    ]}
  />
)

/** A link to the page `at` below the mount. */
export const PageLink = ({ mount, at, children }: { mount: string; at: string; children: ReactNode }) => (
  <Link className="break" {...pageLink(mount, at)}>
    {children}
  </Link>
)

export const CreateLink = ({ mount, at, children }: { mount: string; at: string; children: ReactNode }) => (
  <Link className="button small" {...pageLink(mount, at)}>
    <Icon name="plus" />
    {children}
  </Link>
)

/** A value with a copy button, such as a URL. */
export const Copyable = ({ text, what }: { text: string; what: string }) => (
  <span className="copyable">
    <code className="break">{text}</code>
    <CopyButton text={text} what={what} />
  </span>
)

export const joinPem = (blocks: string[]) => `${blocks.map((block) => block.trim()).join('\n')}\n`

export const savePem = (file: string, pem: string) => save(file, joinPem([pem]), 'application/x-pem-file')

/** PEM text, with buttons to copy and download it. */
export function Pem({ title, text, file }: { title: string; text: string; file: string }) {
  const what = title === 'CSR' ? title : title.toLowerCase()
  return (
    <div className="code-box pem">
      <div className="spread">
        <h3>{title}</h3>
        <div className="row">
          <CopyButton text={text} what={what} />
          <Button look="quiet" small icon="download" aria-label={`Download ${what}`} onPress={() => savePem(file, text)} />
        </div>
      </div>
      <pre tabIndex={0} role="group" aria-label={title}>
        {text}
      </pre>
    </div>
  )
}

/** The subject, serial number and validity of a certificate, for `Facts`. */
export const certificateFacts = (c: { subject?: string; serial_number?: string; not_before?: string; not_after?: string }): [string, ReactNode][] => [
  ['Subject', c.subject],
  ['Serial number', c.serial_number && <code className="break">{c.serial_number}</code>],
  ['Valid from', c.not_before && <When at={c.not_before} />],
  ['Valid until', c.not_before && c.not_after && <ValidUntil from={c.not_before} until={c.not_after} />],
]

export const ValidUntil = ({ from, until }: { from: string; until: string }) => (
  <span className="row">
    <When at={until} />
    <Expires from={from} until={until} />
  </span>
)

import { Link, type LinkProps } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { useMay, useNamespace } from '../api/queries'
import { Name } from './Name'

interface Props {
  /** The record's API path. */
  path: string
  /** Its namespace: '' for the root, undefined if unknown. */
  namespace: string | undefined
  link: LinkProps | undefined
  children: ReactNode
}

/** Links to a record that the user may read. One in another namespace gets no link, which would open a different record of the same name. */
export function RecordLink({ path, namespace, link, children }: Props) {
  const local = useNamespace() === namespace?.replace(/\/$/, '')
  const mayRead = useMay(local && link ? path : '', 'read')
  const name = <Name>{children}</Name>
  return mayRead ? <Link {...link}>{name}</Link> : <span>{name}</span>
}

/** The root policy has no page. */
export const policyLink = (name: string): LinkProps | undefined => (name === 'root' ? undefined : { to: '/policies/edit/$name', params: { name } })

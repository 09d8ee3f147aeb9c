import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { list, read } from '../../api/client'
import { allows, capabilities } from '../../api/queries'
import { Menu, toast } from '../../kit'

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
const length = 32
const generatePath = (policy: string) => `sys/policies/password/${policy}/generate` as const

/** A random text. Bytes that would favour some letters are left out. */
export function random(): string {
  let text = ''
  while (text.length < length) {
    const bytes = crypto.getRandomValues(new Uint8Array(length))
    for (const b of bytes) if (b < 256 - (256 % letters.length) && text.length < length) text += letters[b % letters.length]
  }
  return text
}

/** Makes a value: at random, or as a password policy of the server says. With `children`, it is a small button with that text. */
export function Generate({ label, onMake, children }: { label: string; onMake: (value: string) => void; children?: ReactNode }) {
  const { data: policies = [] } = useQuery({
    queryKey: ['passwords', 'offered'],
    staleTime: 60_000,
    queryFn: ({ signal }) => list('sys/policies/password', { signal }).catch(() => []),
  })
  const { data: granted } = useQuery({ ...capabilities(policies.map(generatePath)), enabled: policies.length > 0 })
  const usable = policies.filter((policy) => allows(granted?.[generatePath(policy)], 'read'))
  const by = async (policy: string) => {
    try {
      onMake((await read(generatePath(policy))).data.password)
    } catch (e) {
      toast((e as Error).message, 'bad')
    }
  }
  const entries = [
    { label: `Generate ${length} letters and digits`, icon: 'refresh' as const, run: () => onMake(random()) },
    ...usable.map((p) => ({ label: `Generate with the policy ${p}`, icon: 'refresh' as const, run: () => void by(p) })),
  ]
  return (
    <Menu label={label} icon="dice" entries={entries} small={!!children}>
      {children}
    </Menu>
  )
}

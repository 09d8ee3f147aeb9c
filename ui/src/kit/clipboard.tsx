import { useState } from 'react'
import { Button } from './Button'
import { markSaved } from './leaving'
import { capital } from './text'
import { toast } from './toast'

/** Puts text on the clipboard. A secret is taken off it again after a minute, if the browser lets us see that it is still there. */
export async function copy(text: string, what: string, secret = false) {
  try {
    await navigator.clipboard.writeText(text)
  } catch {
    toast('The browser blocked the clipboard. Show the value and copy it manually.', 'bad')
    return false
  }
  markSaved(text)
  what = capital(what)
  const cleared = secret && (await mayRead())
  toast(cleared ? `${what} copied. The clipboard will be cleared in one minute.` : `${what} copied.`)
  if (cleared) setTimeout(() => void forget(text).catch(() => {}), 60_000)
  return true
}

const mayRead = () =>
  navigator.permissions.query({ name: 'clipboard-read' as PermissionName }).then(
    (p) => p.state === 'granted',
    () => false,
  )

async function forget(text: string) {
  if ((await navigator.clipboard.readText()) === text) await navigator.clipboard.writeText('')
}

export function CopyButton({ text, what, secret, label }: { text: string; what: string; secret?: boolean; label?: string }) {
  const [done, setDone] = useState(false)
  const run = async () => {
    if (await copy(text, what, secret)) {
      setDone(true)
      setTimeout(() => setDone(false), 1500)
    }
  }
  return (
    <Button look={label ? undefined : 'quiet'} small icon={done ? 'check' : 'copy'} aria-label={label ? undefined : `Copy ${what}`} onPress={run}>
      {label}
    </Button>
  )
}

import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { readIn } from '../../api/client'
import { now } from '../../api/clock'
import type { TotpCurrent } from '../../api/generated'
import { CopyButton } from '../../kit'
import { Loaded } from '../../kit/parts'
import { engineKey } from '../engines/records'
import './totp.css'

/** Milliseconds between two requests while the browser's clock is slightly ahead, so that the server still returns the old code. */
const retryDelay = 500

const millisecondsLeft = (code: TotpCurrent) => code.expire_time * 1000 - now()

/** The current code of a key. It reads the next one when this one expires. React Query pauses the interval in a hidden tab. */
export function RunningCode({ mount, name, large }: { mount: string; name: string; large?: boolean }) {
  const found = useQuery({
    queryKey: [...engineKey(mount), 'code', name],
    queryFn: async ({ signal }) => (await readIn('totp', mount, `code/${name}`, { signal })).data,
    refetchInterval: ({ state }) => (state.data && !state.error ? Math.max(millisecondsLeft(state.data), retryDelay) : false),
    staleTime: 0,
    gcTime: 0,
  })
  return <Loaded of={found}>{(current) => !found.error && <Countdown key={current.expire_time} current={current} name={name} large={large} />}</Loaded>
}

function Countdown({ current, name, large }: { current: TotpCurrent; name: string; large?: boolean }) {
  const secondsLeft = () => Math.min(Math.max(Math.ceil(millisecondsLeft(current) / 1000), 0), current.period)
  const [left, setLeft] = useState(secondsLeft)
  useEffect(() => {
    const timer = setInterval(() => setLeft(secondsLeft()), 200)
    return () => clearInterval(timer)
  })
  const code = left > 0 ? current.code : '•'.repeat(current.code.length) // never show an expired code
  return (
    <div className={large ? 'totp large' : 'totp'}>
      <code>
        <span>{code.slice(0, code.length / 2)}</span>
        <span>{code.slice(code.length / 2)}</span>
      </code>
      <span className={left <= 5 ? 'totp-timer ending' : 'totp-timer'} role="timer" aria-label={`Expires in ${left} s`}>
        <svg viewBox="0 0 20 20" aria-hidden="true">
          <circle cx="10" cy="10" r="8" />
          <circle cx="10" cy="10" r="8" pathLength={current.period} strokeDasharray={`${left} ${current.period}`} />
        </svg>
        {left} s
      </span>
      <CopyButton text={current.code} what={`code of ${name}`} label={large ? 'Copy' : undefined} secret />
    </div>
  )
}

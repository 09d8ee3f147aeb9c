import { useEffect } from 'react'
import { renew } from '../api/auth'
import { now } from '../api/clock'
import { session } from '../api/session'
import { listen, tell } from '../api/tabs'
import { idleMinutes } from './idle'

/** Renews the session's token while someone is there, and ends the session when nobody is, or when the token has expired. */
export function useWatch() {
  useEffect(() => {
    let seen = Date.now()
    let renewing = false
    let told = 0
    const here = () => {
      seen = Date.now()
      if (seen - told > 5000) {
        told = seen
        tell({ kind: 'here' })
      } // whoever works in one tab is there for all of them
    }
    listen((m) => {
      if (m.kind === 'here') seen = Date.now()
    })
    const signs = ['pointerdown', 'keydown', 'wheel', 'touchstart']
    for (const s of signs) addEventListener(s, here, { passive: true, capture: true })
    const timer = setInterval(() => {
      if (!session.held()) return
      const idle = idleMinutes()
      if (Date.now() - seen > idle * 60_000) return session.lock(`You were signed out after ${idle} minutes without activity.`)

      const state = session.now()
      if (state.kind !== 'in') return
      const { who } = state
      if (who.expires === undefined) return
      const left = who.expires - now()
      if (left <= 0) return session.lock('Your session has ended: its token expired.')
      if (who.renewable && !renewing && left < (who.ttl * 1000) / 2) {
        // early enough for a server that is slow to answer
        renewing = true
        renew(who)
          .catch(() => {})
          .finally(() => {
            renewing = false
          })
      }
    }, 1000)
    return () => {
      clearInterval(timer)
      for (const s of signs) removeEventListener(s, here, { capture: true })
    }
  }, [])
}

import { useEffect, useRef } from 'react'

/** Returns a getter for a signal that aborts when the component unmounts. */
export function useUnmountSignal() {
  const signal = useRef(AbortSignal.abort())
  useEffect(() => {
    const controller = new AbortController()
    signal.current = controller.signal
    return () => controller.abort()
  }, [])
  return () => signal.current
}

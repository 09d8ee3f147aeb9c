/** Browsers open six HTTP/1.1 connections to a server. This leaves two for what the user does next. */
const maxRunning = 4

let running = 0
const waiting: (() => void)[] = []

/** Queues one of the many requests for the rows of a list. It is never sent if `signal` aborts first. */
export async function limited<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
  if (running < maxRunning) running++
  else await new Promise<void>((resume) => waiting.push(resume))
  try {
    signal.throwIfAborted()
    return await request()
  } finally {
    const next = waiting.shift()
    if (next) next()
    else running--
  }
}

// What the requests that outlast an outage share. All times are in milliseconds.

/** A request that takes longer than this may be the first sign of an outage. */
export const slowAfter = 4000

/** The timeout of small requests that are safe to repeat. */
export const timeout = 15_000

export const retryDelay = 2000

export const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))

/** Called when a request is slow, or fails as it would in an outage or with a refused token. */
export const troubleListeners = new Set<() => void>()

export function reportTrouble() {
  for (const listener of troubleListeners) listener()
}

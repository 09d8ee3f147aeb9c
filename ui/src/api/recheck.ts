import { ApiError } from './errors'
import { session } from './session'

/**
 * Runs a check and the write that depends on it. If the token has expired, it repeats both after the next sign-in.
 * The write must pass `token` as an option. Otherwise the client resends only the write, when the check is stale.
 */
export async function recheckAfterSignIn<T>(checkAndWrite: (token: string) => Promise<T>): Promise<T> {
  const namespaceSignal = session.signal()

  for (;;) {
    const token = session.token()
    try {
      return await checkAndWrite(token)
    } catch (error) {
      const isTokenGone = error instanceof ApiError && error.tokenGone
      if (!isTokenGone) throw error
    }

    await session.replaced(token)
    namespaceSignal.throwIfAborted()
  }
}

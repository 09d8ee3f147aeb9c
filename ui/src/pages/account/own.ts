import { isMissing } from '../../api/errors'

/** The rows of a list response with key_info. A 404 means that there are none. */
export async function rowsOf<T>(request: Promise<{ data: { keys: string[]; key_info: Record<string, T> } }>): Promise<(T & { id: string })[]> {
  try {
    const { data } = await request
    return data.keys.map((id) => ({ id, ...(data.key_info[id] as T) }))
  } catch (e) {
    if (isMissing(e)) return []
    throw e
  }
}

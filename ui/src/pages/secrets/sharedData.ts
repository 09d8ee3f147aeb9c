// What the wrapping token of "Share once" contains.
import type { Data } from './data'

/** Whether `body` has the form of a KV version 2 response, which the links of earlier releases contain whole. */
const isVersioned = (body: Data) => 'metadata' in body && typeof body.data === 'object' && body.data !== null

/** Keeps the form of the engine's response for `vault unwrap`, but no metadata. Values that look like that form are nested too. */
export function packShare(values: Data, { v2 }: { v2: boolean }): Data {
  return v2 || isVersioned(values) ? { data: values, metadata: {} } : values
}

export const unpackShare = (body: Data) => (isVersioned(body) ? (body.data as Data) : body)

import { queryOptions, useQuery } from '@tanstack/react-query'
import type { ComponentType } from 'react'
import { request } from './client'

// The server describes its own API; forms are made of that, so that a new field of an engine needs no new page.

export interface Property {
  type?: 'string' | 'integer' | 'boolean' | 'array' | 'object'
  format?: string
  /** The label, if it is not the field's name. */
  title?: string
  description?: string
  /** Replaces the generic example of a duration, or the placeholder of another field. */
  example?: string
  default?: unknown
  items?: { type: string }
  enum?: string[]
  /** The labels of the values in `enum`. */
  labels?: Record<string, string>
  /** Replaces the input that the field's type would get. */
  input?: ComponentType<InputProps>
}
/** The value is a string, as in every form: a list has one item on each line. */
export interface InputProps {
  label: string
  hint?: string
  field: string
  required: boolean
  value: string
  onChange: (value: string) => void
}
export interface Schema {
  properties: Record<string, Property>
  required?: string[]
}
interface Document {
  paths: Record<
    string,
    { description?: string; get?: object; delete?: object; post?: { requestBody?: { content: Record<string, { schema: { $ref: string } }> } } }
  >
  components: { schemas: Record<string, Schema> }
}

const minutes = 60_000
export const document = queryOptions({ queryKey: ['openapi'], queryFn: () => request<Document>('GET', 'sys/internal/specs/openapi'), staleTime: 5 * minutes })

/** What `pick` finds in the document. What is missing there may belong to a new mount: it is `none` only once the document was read again. */
function useDescribed<T>(pick: (doc: Document) => T | undefined, none: T, enabled = true) {
  const { data, error, refetch, isFetching } = useQuery({
    ...document,
    enabled,
    staleTime: ({ state }) => (state.data && pick(state.data) ? 5 * minutes : 0),
    select: (doc) => pick(doc) ?? null,
  })
  return { data: data ?? (data === null && !isFetching ? none : undefined), error, refetch }
}

/** What a write to `path` takes. Path is as the document spells it: "/sys/mounts/{path}", or "/auth/kubernetes/role/{name}". */
export const useRequestSchema = (path: string, enabled = true) =>
  useDescribed(
    (doc): Schema | undefined => {
      const ref = doc.paths[path]?.post?.requestBody?.content['application/json']?.schema.$ref.split('/').at(-1)
      return doc.paths[path] && ((ref && doc.components.schemas[ref]) || nothing)
    },
    nothing,
    enabled,
  )
const nothing: Schema = { properties: {} }

/** A request that the server describes. `path` is below the mount, with placeholders: "roles/{role}". A list has a slash at its end. */
export interface Described {
  act: 'List' | 'Read' | 'Write' | 'Delete'
  path: string
  about: string
}

/** The requests that an engine takes which is mounted at `mount`. */
export const useRequestsOf = (mount: string) =>
  useDescribed((doc): Described[] | undefined => {
    const found = Object.entries(doc.paths)
      .filter(([path]) => path.startsWith(`/${mount}`))
      .flatMap(([path, { description: about = '', ...of }]) => {
        const all: [Described['act'], unknown][] = [
          [path.endsWith('/') ? 'List' : 'Read', of.get],
          ['Write', of.post],
          ['Delete', of.delete],
        ]
        return all.filter(([, there]) => there).map(([act]) => ({ act, path: path.slice(mount.length + 1), about }))
      })
    return found.length > 0 ? found : undefined
  }, [])

/** Texts for a form, by field: a hint, or a label, hint and example. They replace the API's descriptions. */
export type Hints = Record<string, string | Pick<Property, 'title' | 'description' | 'example' | 'enum' | 'labels' | 'default' | 'input'>>

export function withHints(schema: Schema, hints: Hints = {}): Schema {
  const properties = Object.entries(schema.properties).map(([name, p]) => {
    const hint = hints[name]
    return [name, { ...p, ...(typeof hint === 'string' ? { description: hint } : hint) }]
  })
  return { ...schema, properties: Object.fromEntries(properties) }
}

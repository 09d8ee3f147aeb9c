import type { Reads, Writes } from './generated'
import type { PermitFor } from './permits'

// What the server takes and answers at a path that is put together while the page runs, such as `sys/policies/acl/${name}`. TypeScript knows
// it as a pattern; here it is compared, segment by segment, with the paths of the server's own document.

/** Whether one segment can be the document's: the same text, or anything where that has a parameter. */
type Segment<P extends string, K extends string> = K extends `{${string}}` ? true : P extends K ? true : false

/** Whether P can be the document's path K. What is put in where K ends with a parameter may hold slashes. */
type Fits<P extends string, K extends string> = K extends `${infer Head}/${infer Tail}`
  ? P extends `${infer H}/${infer T}`
    ? Segment<H, Head> extends true
      ? Fits<T, Tail>
      : false
    : false
  : P extends `${string}/${string}`
    ? false
    : Segment<P, K>

type At<P extends string, Of> = P extends keyof Of ? Of[P] : { [K in keyof Of & string]: Fits<P, K> extends true ? Of[K] : never }[keyof Of & string]

/** What a GET of P answers; never: the server has no such path, or does not answer in JSON. */
export type Answer<P extends string> = At<P, Reads>
/** What a POST to P answers; null: nothing. */
export type Written<P extends string> = At<P, Writes>['answers']

/** What a call may have besides the path P; nothing fits where there is no such path. */
export type Known<P extends string, Options> = [Answer<P>] extends [never] ? [path: never] : [options?: Options]

declare const formed: unique symbol
/** A body that was made of what the server says that it takes, by a form. It fits wherever it is sent. */
export interface Formed {
  readonly [formed]: true
}

type Permit<P extends string> = At<P, { [K in keyof Writes]: PermitFor<K> }>

/** The arguments of a POST besides the path P: a body, which is optional if no field is required, and options with the permit that P requires. */
export type Sent<P extends string, Options> = [At<P, Writes>] extends [never]
  ? [path: never]
  : [Permit<P>] extends [never]
    ? // biome-ignore lint/complexity/noBannedTypes: {} extends the body's type only if no field is required
      {} extends At<P, Writes>['takes']
      ? [body?: At<P, Writes>['takes'] | Formed, options?: Options]
      : [body: At<P, Writes>['takes'] | Formed, options?: Options]
    : [body: At<P, Writes>['takes'] | Formed, permit: Permit<P> & Options]

/** The engines and methods, as the document names the paths below them: each is mounted there under its own name. */
type Mounted<K> = K extends `auth/${infer E}/${string}` ? `auth/${E}` : K extends `${infer E}/${string}` ? E : never
export type Engine = Exclude<Mounted<keyof Reads>, 'sys' | 'identity'>

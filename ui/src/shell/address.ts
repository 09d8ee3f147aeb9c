// How names get into the browser's address unchanged.

import { createBrowserHistory } from '@tanstack/react-router'

const base = '/ui'

/** Adds and removes /ui. The router's own `basepath` parses the decoded path as a URL, which drops a final space. */
export function createHistory() {
  return createBrowserHistory({
    window,
    createHref: (href) => base + href,
    parseLocation: () => {
      const { search, hash } = location
      const pathname = location.pathname.slice(base.length) || '/'
      return { href: pathname + search + hash, pathname, search, hash, state: history.state ?? { __TSR_index: 0 } }
    },
  })
}

// A browser resolves the segments "." and "..", even if they are encoded. The server drops empty ones.
// So a link marks such a segment with a noncharacter, and its page refuses to open.
const mark = '\uffff'
const unaddressable = /(?<=^|\/)(?=\.\.?(?:\/|$)|\/)/g

export function markUnaddressable<P extends object>(params: P): P {
  const marked = Object.entries(params).map(([key, value]) => [key, typeof value === 'string' ? value.replace(unaddressable, mark) : value])
  return Object.fromEntries(marked)
}

/** The name that `markUnaddressable` marked, if any. */
export function unaddressableName(params: Record<string, string | undefined>) {
  const marked = Object.values(params).find((value) => value?.includes(mark))
  return marked?.replaceAll(mark, '')
}

// What no page may show.
import { equal, settled } from './lib.mjs'

const rawError = /permission denied|unsupported (path|operation)|no handler for route|errors? occurred|HTTP \d{3}|\bundefined\b|\[object |Invalid Date|Page not found/i

/** Certificates, keys and tokens are random, so "NaN" counts only outside them. */
function hasRawError(line) {
  const withoutBase64 = line.replace(/[\w+/=-]{24,}/g, '')
  return rawError.test(line) || /\bNaN\b/.test(withoutBase64)
}

/** Fails if the page shows a red box, or an error in the server's or JavaScript's own words. */
export async function noRawError(page) {
  await settled(page)
  const { red, text } = await page.evaluate(() => ({
    red: [...document.querySelectorAll('.note.bad, [role="alert"]')].filter((e) => e.checkVisibility() && e.innerText).map((e) => e.innerText),
    text: document.querySelector('main').innerText,
  }))
  equal(red, [], `red boxes on ${page.url()}`)
  equal(text.split('\n').filter(hasRawError), [], `raw errors on ${page.url()}`)
}

const rawValues = [
  /\b(\d+h)?\d+m[\d.]+s\b/, // a Go duration
  /\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d/,
  /(?<![\w/-])userpass-\w/,
]

/** Fails if the page shows a Go duration, a timestamp or a login's display name, except in code and raw JSON. */
export async function noRawValue(page) {
  const { texts, inputs } = await page.evaluate(() => {
    const visible = [...document.body.querySelectorAll('*')].filter((e) => e.checkVisibility() && !e.closest('code, pre, textarea, .cm-editor'))
    const ownText = (e) => [...e.childNodes].map((node) => (node.nodeType === Node.TEXT_NODE ? node.data : ' ')).join('')
    return { texts: visible.map(ownText), inputs: [...document.querySelectorAll('input')].map((e) => e.value) }
  })

  equal(texts.filter((text) => rawValues.some((raw) => raw.test(text))), [], `raw values on ${page.url()}`)
  equal(inputs.filter((value) => /^(\d+h)?\d+m0s$/.test(value)), [], `Go durations in the inputs of ${page.url()}`)
}

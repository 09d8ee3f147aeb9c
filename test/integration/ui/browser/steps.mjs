// Runs steps in order, and reports each on a line of JSON.
import { browser, closePages, endAnswers, seen, takeComplaints } from './lib.mjs'

/** Returns whether the step passed. */
async function runStep([name, run]) {
  const began = Date.now()
  const notes = []
  let error = ''
  try {
    await run((note) => notes.push(note))
  } catch (e) {
    error = String(e.stack ?? e) + (await seen())
  }

  await endAnswers()
  const complaints = takeComplaints()
  if (complaints.length > 0) error += `\npages complained: ${complaints.join('\n')}`
  console.log(JSON.stringify({ name, error, notes, ms: Date.now() - began }))

  await closePages()
  return error === ''
}

/** Runs all of `setUp`, and then the `steps` that STRONGROOM_UI_ONLY selects. Only a failure in `setUp` stops the run. */
export async function runSteps(setUp, steps) {
  process.on('SIGTERM', () => void browser.close().finally(() => process.exit(1)))
  const selected = new RegExp(process.env.STRONGROOM_UI_ONLY ?? '')

  try {
    for (const step of setUp) {
      const passed = await runStep(step)
      if (!passed) return
    }
    for (const step of steps.filter(([name]) => selected.test(name))) await runStep(step)
  } finally {
    await browser.close()
  }
}

import type { Guard } from './guard'
import { describePadding } from './padding'
import { visible } from './visible'

/** Asks before values with space at their ends are stored. Throws Cancelled. */
export async function confirmPadding(guard: Guard, values: [name: string, value: unknown][]) {
  const sentences = values.flatMap(([name, value]) => {
    const description = describePadding(value)
    return description ? [`“${visible(name)}” ${description}.`] : []
  })
  if (sentences.length === 0) return

  await guard.confirm({
    title: 'Keep invisible characters?',
    text: `${sentences.join(' ')} Applications get a value exactly as it is saved, so a login with it may fail.`,
    action: 'Keep them',
  })
}

import { explain } from '../../../api/errors'

export type Step = [name: string, run: () => Promise<unknown>]

/** Runs steps in order. The error says what was done. The failed step may have taken effect, so every step must be repeatable. */
export async function runSteps(optionalSteps: (Step | false | undefined)[]) {
  const steps = optionalSteps.filter((step) => !!step)
  const sentence = (title: string, some: Step[]) => (some.length > 0 ? ` ${title}: ${some.map(([name]) => name).join(', ')}.` : '')

  for (const [i, [name, run]] of steps.entries()) {
    try {
      await run()
    } catch (error) {
      const reason = explain(error).what.replace(/\.$/, '')
      throw new Error(`Stopped at “${name}”: ${reason}.${sentence('Done', steps.slice(0, i))}${sentence('Not done', steps.slice(i + 1))}`)
    }
  }
}

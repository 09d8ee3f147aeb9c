import { Cancelled } from './useAct'
import { FieldError } from './wrong'

/** The inputs of a form that have an API name. They come from the DOM, so that no error goes to a field that is not rendered. */
export const formFields = (form: HTMLFormElement) =>
  [...form.querySelectorAll<HTMLElement>('[data-field]')].map((wrapper) => {
    const input = wrapper.querySelector<HTMLInputElement>('input, textarea, select')
    const value = wrapper.dataset.value ?? input?.value // chips are not in their input
    return { name: wrapper.dataset.field ?? '', label: wrapper.dataset.label ?? '', value: input?.type === 'password' ? undefined : value, input }
  })

/** The passwords that a form stores, by label. */
export const newPasswords = (form: HTMLFormElement) =>
  [...form.querySelectorAll<HTMLInputElement>('[data-field] input[data-stored]')].map((input): [string, string] => [
    input.labels?.[0]?.textContent ?? '',
    input.value,
  ])

/** Throws if an input violates its own constraints, such as `required`. */
export function validate(form: HTMLFormElement) {
  const empty = formFields(form).find(({ input }) => input?.validity.valueMissing)
  if (empty) throw new FieldError(empty.name, 'This field is required.')
  if (!form.reportValidity()) throw new Cancelled()
}

/** Focuses a field, and opens the fold that contains it. */
export function focusField(form: HTMLFormElement, name: string) {
  const input = formFields(form).find((field) => field.name === name)?.input
  input?.closest('details')?.setAttribute('open', '')
  input?.focus()
}

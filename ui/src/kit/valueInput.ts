import type { ClipboardEvent, KeyboardEvent } from 'react'

type Field = HTMLTextAreaElement

export const isOneLine = (value: string) => !value.trim().includes('\n')

/** Presses the main button of the form or dialog around an input. */
const submitAround = (input: Field) => input.closest('form, [role=alertdialog]')?.querySelector<HTMLElement>('[type=submit], [data-submit]')?.click()

/**
 * Handlers for a textarea that holds a secret. While the value has one line, it behaves like a password input: Enter submits, and a pasted
 * line loses its line break. Shift+Enter adds a line.
 */
export function valueInput(onChange: (value: string) => void, submit: (input: Field) => void = submitAround) {
  return {
    onKeyDown(e: KeyboardEvent<Field>) {
      const isEnter = e.key === 'Enter' && !e.shiftKey && !e.nativeEvent.isComposing
      if (!isEnter || !isOneLine(e.currentTarget.value)) return

      e.preventDefault()
      if (!e.repeat) submit(e.currentTarget)
    },

    onPaste(e: ClipboardEvent<Field>) {
      const input = e.currentTarget
      const line = /^([^\r\n]+)[\r\n]+$/.exec(e.clipboardData.getData('text'))?.[1]
      const rest = input.value.slice(0, input.selectionStart) + input.value.slice(input.selectionEnd)
      if (line === undefined || rest.includes('\n') || input.readOnly) return

      e.preventDefault()
      input.setRangeText(line, input.selectionStart, input.selectionEnd, 'end')
      onChange(input.value)
    },
  }
}

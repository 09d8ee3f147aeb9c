/** Chooses a file to read at once. The same file can be chosen again, after the user has corrected it. */
export function FileInput({ onChoose }: { onChoose: (file: File) => unknown }) {
  return (
    <input
      type="file"
      aria-label="Choose a file"
      onClick={(e) => {
        e.currentTarget.value = ''
      }}
      onChange={(e) => e.target.files?.[0] && onChoose(e.target.files[0])}
    />
  )
}

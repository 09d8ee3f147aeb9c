import { type DragEvent, useState } from 'react'
import { Button, Dialog, Note, Select, TextArea } from '../../kit'
import { FileInput } from '../../kit/FileInput'
import type { Data } from './data'
import type { Dialect } from './dotenv-dialects'
import { decode, read } from './paste'

const dialects: { value: Dialect | ''; label: string }[] = [
  { value: '', label: 'Unknown: refuse where programs differ' },
  { value: 'compose', label: 'Docker Compose' },
  { value: 'node', label: 'Node.js or dotenv' },
  { value: 'shell', label: 'A shell' },
  { value: 'literal', label: 'kubectl or docker run, which keep quotes' },
]

/** Takes the keys of a .env or JSON file, and shows them before they are used. */
export function Paste({ onTake, onClose }: { onTake: (data: Data) => void; onClose: () => void }) {
  const [text, setText] = useState('')
  const [problem, setProblem] = useState('')
  const [dialect, setDialect] = useState<Dialect | ''>('')
  const load = async (file: File | undefined) => {
    setProblem('')
    if (!file) return
    try {
      setText(decode(new Uint8Array(await file.arrayBuffer())))
    } catch (e) {
      setProblem((e as Error).message)
    }
  }
  const drop = (e: DragEvent) => {
    e.preventDefault()
    void load(e.dataTransfer.files[0])
  }
  const found = keysOf(text, dialect || undefined)
  return (
    <Dialog title="Paste a .env or JSON file" onClose={onClose} wide>
      <section onDragOver={(e) => e.preventDefault()} onDrop={drop} aria-label="Drop a file here">
        <TextArea
          label="Text of the file"
          hint="Paste the text, drop a file here, or choose a file."
          value={text}
          onChange={setText}
          rows={8}
          problem={problem || found.problem}
          code
        />
        <FileInput onChoose={load} />
      </section>
      <Select
        label="The .env file is written for"
        hint="If a line is refused, choose the program. The values are then exactly those that it reads."
        options={dialects}
        value={dialect}
        onChange={(value) => setDialect(value as Dialect | '')}
      />
      {found.data && (
        <p role="status">
          Keys: <span className="code break">{Object.keys(found.data).join(', ')}</span>
        </p>
      )}
      <Warnings of={explainDoubts(found.doubts, 'choose the program that the file is written for')} />
      <div className="buttons">
        <Button onPress={onClose}>Cancel</Button>
        <Button look="primary" isDisabled={!found.data} onPress={() => found.data && onTake(found.data)}>
          Add these keys
        </Button>
      </div>
    </Dialog>
  )
}

/** Says why a file with doubts is refused, and how to import it. */
export function explainDoubts(doubts: string[] | undefined, alternative: string): string[] {
  if (!doubts?.length) return []
  return [
    'No keys were added, because these lines have more than one meaning:',
    ...doubts,
    `Replace any variable with its value, and put the result in single quotes. Or ${alternative}.`,
  ]
}

/** Why a file was not imported. */
export function Warnings({ of = [] }: { of?: string[] }) {
  if (of.length === 0) return null
  return (
    <Note kind="warn">
      {of.map((warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </Note>
  )
}

function keysOf(text: string, dialect?: Dialect): { data?: Data; doubts?: string[]; problem?: string } {
  if (!text.trim()) return {}
  try {
    return read(text, dialect)
  } catch (e) {
    return { problem: (e as Error).message }
  }
}

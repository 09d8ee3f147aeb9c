import { useQuery } from '@tanstack/react-query'
import { mounts } from '../../api/queries'
import { Button, Note } from '../../kit'
import { type Hint, kvHints } from './kvPaths'

const maxHints = 5

export function useKvHints(text: string) {
  const { data } = useQuery(mounts)
  return kvHints(text, data?.secret ?? {})
}

/** Warns about rules that do not work on KV version 2. With `onChange`, it offers to correct them. */
export function PathHints({ text, onChange }: { text: string; onChange?: (text: string) => void }) {
  return useKvHints(text)
    .slice(0, maxHints)
    .map(({ fix, ...hint }) => (
      <Note key={hint.rule.from} kind="warn">
        <div className="spread">
          <p className="break" role="status">
            {hint.mount} is KV version 2, so <Mistake {...hint} />
          </p>
          {onChange && fix && (
            <Button small onPress={() => onChange(fix.apply(text))}>
              {fix.label}
            </Button>
          )}
        </div>
      </Note>
    ))
}

function Mistake({ kind, rule, ineffective, meant }: Hint) {
  const path = <code>{rule.path}</code>
  switch (kind) {
    case 'path':
      return (
        <>
          {path} matches no secret. Did you mean <code>{meant}</code>?
        </>
      )
    case 'listing':
      return (
        <>
          {path} grants no listing. Listing a folder needs {ineffective.join(' and ')} on <code>{meant}</code>.
        </>
      )
  }
}

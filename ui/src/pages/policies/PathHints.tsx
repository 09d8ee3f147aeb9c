import { useQuery } from '@tanstack/react-query'
import { mounts } from '../../api/queries'
import { Button, Note } from '../../kit'
import { misplacedRules } from './kvPaths'
import { setPath } from './rules'

const maxHints = 5

/** Warns about rules that lack data/ or metadata/. With `onChange`, it offers to correct them. */
export function PathHints({ text, onChange }: { text: string; onChange?: (text: string) => void }) {
  const { data } = useQuery(mounts)
  return misplacedRules(text, data?.secret ?? {})
    .slice(0, maxHints)
    .map(({ rule, mount, meant }) => (
      <Note key={rule.from} kind="warn">
        <div className="spread">
          <p className="break">
            {mount} is KV version 2, so <code>{rule.path}</code> matches no secret. Did you mean <code>{meant}</code>?
          </p>
          {onChange && (
            <Button small onPress={() => onChange(setPath(text, rule, meant))}>
              Use this path
            </Button>
          )}
        </div>
      </Note>
    ))
}

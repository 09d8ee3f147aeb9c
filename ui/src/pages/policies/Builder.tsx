import { Button, Check, Note, TextField } from '../../kit'
import type { Hint } from './kvPaths'
import { useKvHints } from './PathHints'
import { addRule, type Rule, removeRule, rules, setCapabilities, setPath } from './rules'

const known = ['create', 'read', 'update', 'patch', 'delete', 'list', 'recover', 'sudo', 'deny']

/** The rules of a policy as a form, beside its text, which it changes and follows. */
export function Builder({ text, onChange, paths }: { text: string; onChange: (text: string) => void; paths: { path: string }[] }) {
  const found = rules(text)
  const hints = useKvHints(text)
  if (!found) return <Note>This policy cannot be shown as a form. Edit it as text.</Note>
  return (
    <section className="stack rules" aria-label="Rules">
      <datalist id="policy-paths">
        {paths.map((p) => (
          <option key={p.path} value={p.path} />
        ))}
      </datalist>
      {found.map((rule, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a rule is its place in the text; its path changes as it is typed
        <One key={i} number={i + 1} rule={rule} hint={hints.find((hint) => hint.rule.from === rule.from)} text={text} onChange={onChange} />
      ))}
      <div>
        <Button small icon="plus" onPress={() => onChange(addRule(text))}>
          Add a path
        </Button>
      </div>
    </section>
  )
}

function One({ number, rule, hint, text, onChange }: { number: number; rule: Rule; hint?: Hint; text: string; onChange: (text: string) => void }) {
  const has = (c: string) => rule.capabilities.includes(c)
  const all = [...known, ...rule.capabilities.filter((c) => !known.includes(c))]
  const turn = (c: string, on: boolean) =>
    onChange(setCapabilities(text, rule, on ? all.filter((o) => o === c || has(o)) : rule.capabilities.filter((o) => o !== c)))
  return (
    <fieldset className="card stack-s">
      <legend className="visually-hidden">Rule {number}</legend>
      <div className="row-top">
        <div className="grow">
          <TextField
            label={`Path ${number}`}
            hideLabel
            placeholder="secret/data/my-app/*"
            value={rule.path}
            onChange={(path) => onChange(setPath(text, rule, path))}
            list="policy-paths"
            code
          />
        </div>
        <Button look="quiet" icon="trash" aria-label={`Remove rule ${number}`} onPress={() => onChange(removeRule(text, rule))} />
      </div>
      <div className="capabilities">
        {all.map((c) => (
          <Check key={c} checked={has(c)} onChange={(on) => turn(c, on)}>
            {c}
          </Check>
        ))}
      </div>
      {!!hint?.ineffective.length && <Note kind="warn">No effect on this path: {hint.ineffective.join(', ')}.</Note>}
      {rule.more && <p className="small muted">This rule has settings that this form cannot show. They appear only in the text of the policy.</p>}
    </fieldset>
  )
}

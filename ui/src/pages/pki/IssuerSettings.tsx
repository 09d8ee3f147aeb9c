import { useQuery } from '@tanstack/react-query'
import type { Formed } from '../../api/answers'
import type { Fields } from '../../api/records'
import { Check } from '../../kit'
import type { Question } from '../../kit/guard'
import type { Values } from '../../kit/SchemaForm'
import { ConfigCard } from './ConfigCard'
import { issuerHints } from './configHints'
import { useSaveIssuer } from './issuerEdits'
import { type Issuer, issuers } from './pki'

const usages = Object.entries({ 'issuing-certificates': 'certificates', 'crl-signing': 'CRLs', 'ocsp-signing': 'OCSP responses' })

function confirmLostUsage(values: Values, stored: Fields): Question | undefined {
  const lost = usages.filter(([usage]) => (stored.usage as string[]).includes(usage) && !values.usage?.includes(usage))
  if (lost.length === 0) return undefined
  const what = new Intl.ListFormat('en', { type: 'disjunction' }).format(lost.map(([, label]) => label))
  return { title: 'Restrict this issuer?', text: `It will no longer sign ${what}. Requests that need these signatures will fail.`, action: 'Restrict' }
}

/** `value` has one usage on each line. */
function UsageChecks({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  const chosen = value.split('\n')
  const toggle = (usage: string, on: boolean) => onChange((on ? [...chosen, usage] : chosen.filter((other) => other !== usage)).sort().join('\n'))
  return (
    <fieldset className="stack-s" aria-label="Usage">
      {usages.map(([usage, label]) => (
        <Check key={usage} checked={chosen.includes(usage)} onChange={(on) => toggle(usage, on)}>
          Signs {label}
        </Check>
      ))}
    </fieldset>
  )
}

export function IssuerSettings({ mount, issuer }: { mount: string; issuer: Issuer }) {
  const all = useQuery(issuers(mount)).data
  const saveIssuer = useSaveIssuer(mount, issuer.id)
  const nameOf = (id: string) => (id === issuer.id ? 'self' : all?.find((i) => i.id === id)?.issuer_name || id)
  const display = (stored: Fields) => ({
    ...stored,
    usage: String(stored.usage).split(',').sort(),
    manual_chain: (stored.manual_chain as string[] | null)?.map(nameOf),
  })
  const send = async (changes: Formed) => saveIssuer?.(issuer.id, changes)
  return (
    <ConfigCard
      mount={mount}
      path={`issuer/${issuer.id}`}
      title="Issuer settings"
      about="To retire an issuer, restrict it to signing CRLs and OCSP responses. If you set any URL here, the issuer ignores all of the engine’s default URLs."
      hints={issuerHints}
      first={['leaf_not_after_behavior']}
      skip={['issuer_ref', 'issuer_name', 'usage']}
      above={(fill, values) => <UsageChecks value={values.usage ?? ''} onChange={(usage) => fill({ usage })} />}
      confirm={confirmLostUsage}
      custom={{ route: 'issuer/{issuer_ref}', editable: !!saveIssuer, display, send }}
    />
  )
}

import { useQueryClient } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { write } from '../../api/client'
import { isForbidden } from '../../api/errors'
import type { SysTokenInfo } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Button, Confirm, CopyButton, Problem, SecretField, Segments, TextField, toast } from '../../kit'
import { ActForm, Card, Facts, seconds } from '../../kit/parts'
import { useAct } from '../../kit/useAct'
import { useResult } from '../../kit/useResult'
import { When } from '../../kit/When'
import { EntityName } from '../identity/EntityName'
import { Tags } from '../lists/Tags'
import { Tester } from '../policies/Tester'
import { TokenName } from './TokenName'
import { policiesOf } from './tokens'

/** What a token is, by itself or by its accessor: the accessor is no secret and allows nothing. */
export function LookUp({ given }: { given: string }) {
  const [by, setBy] = useState<'accessor' | 'token'>('accessor')
  const [texts, setTexts] = useState({ accessor: given, token: '' })
  const text = texts[by]
  const setText = (t: string) => setTexts({ ...texts, [by]: t })
  const [found, setFound] = useResult<SysTokenInfo>([by, text])
  const [ending, end] = useState(false)
  const act = useAct()
  const client = useQueryClient()
  const mayRenew = useMay('auth/token/renew-accessor', 'update')
  const mayRevoke = useMay('auth/token/revoke-accessor', 'update')
  const look = async (accessor?: string) => {
    const value = accessor ?? text.trim()
    const answer =
      by === 'token' && !accessor ? await write('auth/token/lookup', { token: value }) : await write('auth/token/lookup-accessor', { accessor: value })
    client.setQueryData(['tokens', 'about', answer.data.accessor], answer.data)
    return answer.data
  }
  // biome-ignore lint/correctness/useExhaustiveDependencies: it was chosen in the list: there is nothing more to ask
  useEffect(() => {
    if (!given) return

    // This runs again whenever the tab is shown, so the form may have another token by now.
    setBy('accessor')
    setTexts((typed) => ({ ...typed, accessor: given }))
    setFound(undefined)
    void act.run(async () => setFound(await look(given), ['accessor', given]))
  }, [])
  const t = found
  return (
    <div className="stack">
      <div className="card pad">
        <ActForm
          action="Look up"
          disabled={!text.trim()}
          onSubmit={() => {
            setFound(undefined)
            return look().then(setFound, (e) => {
              throw isForbidden(e) ? new Error('There is no such token, or you are not allowed to look it up. The token may have expired or been revoked.') : e
            })
          }}
        >
          <div>
            <Segments
              label="By"
              value={by}
              onChange={setBy}
              options={[
                { value: 'accessor', label: 'By accessor' },
                { value: 'token', label: 'By token' },
              ]}
            />
          </div>
          {by === 'accessor' ? (
            <TextField label="Accessor" value={text} onChange={setText} code data-search />
          ) : (
            <SecretField label="Token" value={text} onChange={setText} />
          )}
        </ActForm>
      </div>
      {act.problem !== undefined && <Problem error={act.problem} />}
      {t && (
        <Card
          title={<TokenName token={t} />}
          actions={
            <>
              {mayRenew && t.renewable && (
                <Button
                  small
                  busy={act.busy}
                  onPress={() =>
                    void act.run(async () => {
                      await write('auth/token/renew-accessor', { accessor: t.accessor })
                      setFound(await look(t.accessor))
                      toast('Renewed.')
                    })
                  }
                >
                  Renew
                </Button>
              )}
              {mayRevoke && (
                <Button small look="danger" onPress={() => end(true)}>
                  Revoke…
                </Button>
              )}
            </>
          }
        >
          <Facts
            of={[
              [
                'Accessor',
                <span className="row">
                  <code className="break">{t.accessor}</code>
                  <CopyButton text={t.accessor} what="accessor" />
                </span>,
              ],
              ['Policies', <Tags values={policiesOf(t)} />],
              ['Issued by', <code className="break">{t.path}</code>],
              ['Display name', t.entity_id && <code className="break">{t.display_name}</code>],
              ['Role', t.role],
              ['Type', t.type],
              ['Namespace', t.namespace_path],
              [
                'Entity',
                t.entity_id && (
                  <span className="row">
                    <EntityName id={t.entity_id} />
                    <code className="break">{t.entity_id}</code>
                  </span>
                ),
              ],
              ['Created', <When at={t.creation_time * 1000} />],
              [
                'Expires',
                t.expire_time ? (
                  <>
                    <When at={t.expire_time} /> <span className="muted">({seconds(t.ttl, 2)} left)</span>
                  </>
                ) : (
                  'never'
                ),
              ],
              ['Period', t.period && seconds(t.period)],
              ['Max TTL', t.explicit_max_ttl > 0 && seconds(t.explicit_max_ttl)],
              ['Uses left', t.num_uses > 0 && t.num_uses],
              ['Parent', t.orphan ? 'none' : 'the token that created it. It is revoked when that token expires or is revoked.'],
              [
                'Metadata',
                t.meta &&
                  Object.entries(t.meta)
                    .map(([k, v]) => `${k}=${v}`)
                    .join(', '),
              ],
            ]}
          />
        </Card>
      )}
      {t && (
        <>
          <h2>Test permissions</h2>
          <Tester key={t.accessor} accessor={t.accessor} />
        </>
      )}
      {ending && t && (
        <Confirm
          title="Revoke this token?"
          action="Revoke"
          onClose={() => end(false)}
          run={async (confirmed) => {
            await write('auth/token/revoke-accessor', { accessor: t.accessor }, confirmed)
            setFound(undefined)
            setText('')
            void client.invalidateQueries({ queryKey: ['tokens', 'accessors'] })
            toast('Revoked.')
          }}
        >
          The token of{' '}
          <strong>
            <TokenName token={t} />
          </strong>{' '}
          and its child tokens are revoked immediately. Their leases are revoked in the background.
        </Confirm>
      )}
    </div>
  )
}

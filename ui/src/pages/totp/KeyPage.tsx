import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { writeIn } from '../../api/client'
import { isForbidden } from '../../api/errors'
import { allows, capabilities } from '../../api/queries'
import { Loading, Note, TextField } from '../../kit'
import { ActForm, Card, Facts, Loaded, seconds } from '../../kit/parts'
import { useResult } from '../../kit/useResult'
import { RecordPage } from '../engines/RecordPage'
import { record } from '../engines/records'
import { keys } from './keys'
import { RunningCode } from './RunningCode'

/** A key: its code, a form that checks one, and its settings. Each part needs only its own permission. */
export function KeyPage({ mount, name }: { mount: string; name: string }) {
  const path = `${mount}code/${name}`
  const granted = useQuery(capabilities([path]))
  const found = useQuery(record(mount, keys.id, name))
  if (!granted.isFetched) return <Loading />
  const mayRead = allows(granted.data?.[path], 'read')
  const mayCheck = allows(granted.data?.[path], 'update')
  const onlyUses = (mayRead || mayCheck) && (found.isPending || isForbidden(found.error))
  return (
    <RecordPage mount={mount} of={keys} name={name}>
      {mayRead && (
        <Card title="Current code">
          <RunningCode mount={mount} name={name} large />
        </Card>
      )}
      {mayCheck && <CheckCode mount={mount} name={name} />}
      {!onlyUses && (
        <Card title="Settings">
          <Loaded of={found}>
            {(key) => (
              <Facts
                of={[
                  ['Issuer', String(key.issuer)],
                  ['Account name', String(key.account_name)],
                  ['Period', seconds(Number(key.period))],
                  ['Digits', String(key.digits)],
                  ['Algorithm', String(key.algorithm)],
                ]}
              />
            )}
          </Loaded>
        </Card>
      )}
    </RecordPage>
  )
}

function CheckCode({ mount, name }: { mount: string; name: string }) {
  const [code, setCode] = useState('')
  const [valid, setValid] = useResult<boolean>([mount, name, code])
  const check = async () => {
    setValid(undefined)
    setValid((await writeIn('totp', mount, `code/${name}`, { code: code.trim() })).data.valid)
  }
  return (
    <Card title="Check a code">
      <ActForm action="Check" disabled={!code.trim()} onSubmit={check}>
        <TextField
          label="Code"
          field="code"
          hint="Each code is accepted only once. After five wrong codes in a row, validation is blocked for 15 minutes."
          inputMode="numeric"
          value={code}
          onChange={setCode}
          code
        />
        {valid !== undefined && (
          <div role="status">
            <Note kind={valid ? 'good' : 'warn'}>{valid ? 'The code is valid.' : 'The code is invalid or has expired.'}</Note>
          </div>
        )}
      </ActForm>
    </Card>
  )
}

import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { read, remove, write } from '../../api/client'
import type { Reads } from '../../api/generated'
import { useMay } from '../../api/queries'
import { Badge, Button, Check, Confirm, Note, TextArea } from '../../kit'
import { useFresh } from '../../kit/Fresh'
import type { Guard } from '../../kit/guard'
import { ActForm, Card, Loaded } from '../../kit/parts'
import { type Shape, type Target, useEditor } from '../../kit/useEdits'

const path = 'sys/config/cors'
type Config = Reads[typeof path]['data']

const originsOf = (text: string) => text.split(/[\s,]+/).filter(Boolean)

/** The server lists its standard headers first, up to X-Vault-Token, and would add them again. */
const customHeaders = (all: string[]) => all.slice(all.indexOf('X-Vault-Token') + 1)

const shape: Shape<Config, { allowed_origins: string; allow_credentials: boolean }> = {
  values: (config) => ({ allowed_origins: (config.allowed_origins ?? []).join('\n'), allow_credentials: config.allow_credentials ?? false }),
  body: (values) => ({ ...values, allowed_origins: values.allowed_origins === undefined ? undefined : originsOf(values.allowed_origins) }),
}

/** A write replaces all settings, including the headers that this form does not show. */
const send: Target<unknown>['send'] = (changes, _, current) => {
  const { allowed_origins = [], allowed_headers = [], allow_credentials } = current as Config
  return write(path, { allowed_origins, allowed_headers: customHeaders(allowed_headers), allow_credentials, ...changes })
}

/** Which web pages may use the API. */
export function Cors() {
  const found = useFresh({ queryKey: ['browsers', 'cors'], queryFn: async ({ signal }) => (await read(path, { signal })).data })
  return <Loaded of={found}>{(config) => <Form config={config} />}</Loaded>
}

function Form({ config }: { config: Config }) {
  const client = useQueryClient()
  const { values, dirty, bind, save, reset } = useEditor(shape, config)
  const [isDisabling, setDisabling] = useState(false)
  const may = useMay(path, 'update', 'sudo')
  const origins = originsOf(values.allowed_origins)
  const refresh = () => client.invalidateQueries({ queryKey: ['browsers'] })
  const submit = (guard: Guard) => save(guard, { path, send, refresh, saved: 'Saved.' })

  return (
    <Card
      title={
        <span className="row">
          Cross-origin access (CORS) <Badge kind={config.enabled ? 'warn' : 'good'}>{config.enabled ? 'allowed' : 'not allowed'}</Badge>
        </span>
      }
      actions={
        may &&
        config.enabled && (
          <Button small onPress={() => setDisabling(true)}>
            Disable…
          </Button>
        )
      }
    >
      <ActForm action="Save" label="Origins" unsaved={dirty} disabled={!may || !dirty || origins.length === 0} onSubmit={submit}>
        <TextArea
          label="Allowed origins"
          hint="One per line, such as https://console.example.com. Enter * to allow every website."
          {...bind('allowed_origins')}
          rows={3}
          code
        />
        <Check checked={values.allow_credentials} onChange={bind('allow_credentials').onChange}>
          Allow client certificates
        </Check>
        {origins.includes('*') && <Note kind="warn">With *, any website that a user opens can send requests to this server.</Note>}
      </ActForm>
      {isDisabling && (
        <Confirm
          title="Disable cross-origin access?"
          action="Disable"
          onClose={() => setDisabling(false)}
          run={(confirmed) => remove(path, confirmed).then(refresh).then(reset)}
        >
          Requests from other origins will be refused.
        </Confirm>
      )}
    </Card>
  )
}

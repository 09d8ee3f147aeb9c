import { useState } from 'react'
import { writeIn } from '../../api/client'
import type { Schema } from '../../api/schema'
import { Hidden } from '../../kit/Hidden'
import { SchemaForm, toBody, type Values } from '../../kit/SchemaForm'
import { Copyable, LeasedCredentials } from '../engines/Credentials'
import { destination } from './commands'
import type { RoleUse } from './request'

const fields = ['ip', 'username']

/** Issues a password for one login to one host. */
export function OneTimePassword({ mount, role, stored }: RoleUse) {
  const [values, setValues] = useState<Values>({ ip: '' })
  const schema: Schema = {
    required: ['ip'],
    properties: {
      ip: { type: 'string', title: 'IP address', description: `The host’s address, not its name.${stored?.cidr_list ? ` Allowed: ${stored.cidr_list}.` : ''}` },
      username: { type: 'string', description: `Defaults to ${stored?.default_user ?? 'the role’s default user'}.` },
    },
  }
  return (
    <LeasedCredentials
      about="Get a password that is valid for one login to one host."
      generate={() => writeIn('ssh', mount, `creds/${role}`, toBody(schema, values))}
      facts={(c) => [
        ['Log in', <Copyable text={`ssh ${c.port === 22 ? '' : `-p ${c.port} `}${destination(c.username, c.ip)}`} what="command" />],
        ['Password', <Hidden text={c.key} what="password" once />],
      ]}
      revocation={() => ({ text: 'The password stops working. SSH sessions that are already open stay connected.', done: 'The password was revoked.' })}
    >
      <SchemaForm schema={schema} values={values} onChange={setValues} only={fields} />
    </LeasedCredentials>
  )
}

import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Button } from '../../kit'
import { AllRequests } from '../engines/AllRequests'
import { EngineHead, useRecordAddress } from '../engines/Overview'
import { RecordList } from '../engines/RecordList'
import { CreateKey } from './CreateKey'
import { KeyPage } from './KeyPage'
import { keys } from './keys'
import { RunningCode } from './RunningCode'

/** A TOTP secrets engine: its keys, or the page that the URL names. */
export default function Totp({ mount }: { mount: string }) {
  const { path, id, name } = useRecordAddress()
  if (path === 'requests') return <AllRequests mount={mount} type="totp" />
  if (id === keys.id) return name ? <KeyPage key={name} mount={mount} name={name} /> : <CreateKey mount={mount} />
  return (
    <div>
      <EngineHead mount={mount} about="Time-based one-time codes, as in an authenticator app." requests={keys} />
      <RecordList
        mount={mount}
        of={keys}
        columns={[{ head: 'Code', hideHead: true, right: true, cell: (key) => <CodeCell mount={mount} name={key.name} /> }]}
      />
    </div>
  )
}

/** Reads a code only on request: it is a secret, and each read is audited. */
function CodeCell({ mount, name }: { mount: string; name: string }) {
  const [shown, show] = useState(false)
  if (!useMay(`${mount}code/${name}`, 'read')) return null
  return (
    <div className="totp-cell">
      {shown && <RunningCode mount={mount} name={name} />}
      <Button small icon={shown ? 'eyeOff' : 'eye'} aria-label={`${shown ? 'Hide' : 'Show'} code of ${name}`} onPress={() => show(!shown)}>
        {shown ? 'Hide' : 'Show code'}
      </Button>
    </div>
  )
}

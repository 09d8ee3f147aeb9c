import { useState } from 'react'
import { stringify } from '../../api/json'
import { Button, Dialog, Menu, save, Table } from '../../kit'
import type { Data } from './data'
import { formatEnv } from './dotenv'

/** Saves a secret as a file. If a .env file cannot hold all keys, the user chooses between the rest and JSON. */
export function Download({ data, name }: { data: Data; name: string }) {
  const [asking, ask] = useState(false)
  const { text, omitted } = formatEnv(data)
  const download = (format: 'env' | 'json') => {
    ask(false)
    if (format === 'env') save(`${name}.env`, text)
    else save(`${name}.json`, `${stringify(data, 2)}\n`, 'application/json')
  }
  return (
    <>
      <Menu
        label="Download"
        icon="download"
        small
        entries={[
          { label: 'Download as .env', icon: 'download', run: () => (omitted.length > 0 ? ask(true) : download('env')) },
          { label: 'Download as JSON', icon: 'download', run: () => download('json') },
        ]}
      />
      {asking && (
        <Dialog title="A .env file cannot hold these keys" onClose={() => ask(false)}>
          <Table
            label="Omitted keys"
            rows={omitted}
            id={(o) => o.key}
            columns={[
              { head: 'Key', cell: (o) => <code className="break">{o.key}</code> },
              { head: 'Reason', cell: (o) => o.reason },
            ]}
          />
          <div className="buttons">
            {text && <Button onPress={() => download('env')}>Download without them</Button>}
            <Button look="primary" autoFocus onPress={() => download('json')}>
              Download as JSON
            </Button>
          </div>
        </Dialog>
      )}
    </>
  )
}

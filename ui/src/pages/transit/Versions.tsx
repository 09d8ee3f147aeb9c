import { Table } from '../../kit'
import { Card, Facts, seconds } from '../../kit/parts'
import { When } from '../../kit/When'
import type { Key } from './transit'

export function Versions({ of }: { of: Key }) {
  const rows = Object.entries(of.keys)
    .map(([v, k]) => ({ v: Number(v), at: typeof k === 'number' ? k * 1000 : k.creation_time, pub: typeof k === 'number' ? undefined : k.public_key }))
    .sort((a, b) => b.v - a.v)
  return (
    <div className="stack">
      <Card title="About this key">
        <Facts
          of={[
            ['Minimum version to decrypt', `version ${of.min_decryption_version}`],
            ['Minimum version to encrypt', of.min_encryption_version ? `version ${of.min_encryption_version}` : 'the latest'],
            ['Automatic rotation', of.auto_rotate_period ? `every ${seconds(of.auto_rotate_period)}` : 'off'],
            ['Derived', of.derived ? 'yes, one key per context' : 'no'],
            ['Exportable', of.exportable ? 'yes' : 'no'],
            ['Deletion allowed', of.deletion_allowed ? 'yes' : 'no'],
          ]}
        />
      </Card>
      <Card title="Versions" flush>
        <Table
          label="Versions"
          rows={rows}
          id={(r) => String(r.v)}
          columns={[
            { head: 'Version', cell: (r) => r.v },
            { head: 'Created', cell: (r) => <When at={r.at} /> },
            { head: 'Public key', cell: (r) => (r.pub ? <code className="break small">{r.pub}</code> : '—') },
          ]}
        />
      </Card>
    </div>
  )
}

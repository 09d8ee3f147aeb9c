import type { SysSealStatus } from '../../api/generated'
import { Note } from '../../kit'
import { Facts, Snippet } from '../../kit/parts'
import { When } from '../../kit/When'

const headlines: Record<string, string> = {
  waiting: 'This node is waiting to restore from a bucket.',
  'no-snapshot': 'The bucket has no snapshot to restore.',
  restored: 'A snapshot was restored to this node.',
}

/** Says that the node waits for a bucket, or has a restored snapshot. The server's warnings say what to do next. */
export function Restoring({ status: { restore, warnings } }: { status: SysSealStatus }) {
  if (!restore) return null
  const { snapshot } = restore
  return (
    <section className="stack-s" aria-label="Restore">
      <Note kind={restore.state === 'waiting' ? 'warn' : 'info'}>
        <p>
          <b>{headlines[restore.state]}</b>
        </p>
        {warnings?.map((text) => (
          <p key={text}>{text}</p>
        ))}
      </Note>
      {snapshot && (
        <Facts
          of={[
            ['Taken', <When at={snapshot.created} />],
            ['Cluster', snapshot.cluster_name],
            ['Source', snapshot.source],
          ]}
        />
      )}
    </section>
  )
}

/** For a node that is not initialized. */
export function RestoreInstead() {
  return (
    <div className="stack-s">
      <p className="small muted">
        If you are replacing a lost cluster, do not create new keys. Restore a snapshot to this node from a bucket or a file, then enter the lost cluster’s
        unseal keys:
      </p>
      <Snippet title="Restore command" text={'vault operator raft snapshot \\\n  restore s3://BUCKET/PREFIX'} plain />
    </div>
  )
}

import { now } from '../api/clock'
import type { Identity } from '../api/session'
import { Badge, Button, CopyButton, Dialog } from '../kit'
import { Facts, seconds } from '../kit/parts'
import { When } from '../kit/When'
import { useOwnName } from './useOwnName'

/** Shows the session's user, policies and expiry. */
export default function Mine({ who, onClose }: { who: Identity; onClose: () => void }) {
  const name = useOwnName()
  return (
    <Dialog title="Your session" onClose={onClose}>
      <Facts
        of={[
          ['Name', <span className="break">{name}</span>],
          ['Sign-in path', <code className="break">{who.path}</code>],
          ['Namespace', who.home || 'root'],
          [
            'Policies',
            <span className="row">
              {who.policies.map((p) => (
                <Badge key={p}>{p}</Badge>
              ))}
            </span>,
          ],
          [
            'Expires',
            who.expires === undefined ? (
              'never'
            ) : (
              <>
                <When at={who.expires} /> <span className="muted">({seconds(Math.floor((who.expires - now()) / 1000), 2)} left)</span>
                {who.renewable && ', renewed while you are active'}
              </>
            ),
          ],
          ['Accessor', who.accessor && <code className="break">{who.accessor}</code>],
        ]}
      />
      <div className="buttons">
        <CopyButton text={who.token} what="token" secret label="Copy token" />
        <Button look="primary" onPress={onClose}>
          Close
        </Button>
      </div>
    </Dialog>
  )
}

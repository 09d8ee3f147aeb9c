package checkup

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// badSinceKey is missing while the heartbeat's reports are ok.
const badSinceKey = "core/heartbeat-bad-since"

// RunHeartbeat sends the heartbeat until ctx is done. A trial has production's URLs, so its pings would hide an outage.
func (c *Collector) RunHeartbeat(ctx context.Context) {
	if c.Heartbeat == nil || c.Trial || c.Dev {
		return
	}
	c.Heartbeat.Run(ctx, c)
}

// IsActive reports whether this is the active node.
func (c *Collector) IsActive() bool { return c.Node.Session() != nil }

// BadSince implements heartbeat.Node.
func (c *Collector) BadSince(ctx context.Context) (since time.Time, err error) {
	m := c.Node.Member()
	if m == nil {
		return since, storage.ErrNotLeader
	}

	_, err = storage.GetJSON(ctx, storage.Begin(m.Barrier), badSinceKey, &since)
	return since, err
}

// SetBadSince implements heartbeat.Node.
func (c *Collector) SetBadSince(ctx context.Context, since time.Time) error {
	m := c.Node.Member()
	if m == nil {
		return storage.ErrNotLeader
	}

	return storage.Transact(ctx, m.Barrier, func(tx *storage.Tx) error {
		tx.MarkRoutine()
		if since.IsZero() {
			tx.Delete(badSinceKey)
			return nil
		}
		return storage.PutJSON(tx, badSinceKey, since.UTC())
	})
}

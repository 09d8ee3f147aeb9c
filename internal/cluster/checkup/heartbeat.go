package checkup

import "context"

// RunHeartbeat sends the heartbeat until ctx is done. A trial has production's URLs, so its pings would hide an outage.
func (c *Collector) RunHeartbeat(ctx context.Context) {
	if c.Heartbeat == nil || c.Trial || c.Dev {
		return
	}
	c.Heartbeat.Run(ctx, c)
}

// IsActive reports whether this is the active node.
func (c *Collector) IsActive() bool { return c.Node.Session() != nil }

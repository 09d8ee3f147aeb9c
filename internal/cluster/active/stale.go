package active

import "github.com/strongroom/strongroom/internal/request/stale"

// newStaleMonitor returns a Monitor that still lacks Mounts and Events.
func newStaleMonitor(c Config) *stale.Monitor {
	m := &stale.Monitor{Store: c.Store, Recorder: c.Reads, Logger: c.Logger.Named("kv")}
	if m.Recorder == nil {
		m.Recorder = stale.NewRecorder(m.StoreReport)
	}
	return m
}

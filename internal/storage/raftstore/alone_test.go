package raftstore

import (
	"testing"
	"time"
)

// The only member of a cluster leads without waiting for a heartbeat, when it founds the cluster and after a restart.
func TestASingleNodeWaitsForNobody(t *testing.T) {
	t.Parallel()
	cfg := Config{Dir: t.TempDir(), NodeID: "a", Heartbeat: time.Hour}
	for start := range 2 {
		s, err := Open(cfg)
		if err == nil && start == 0 {
			err = s.Bootstrap("")
		}
		if err != nil {
			t.Fatal(err)
		}
		select {
		case <-s.Leadership():
		case <-time.After(time.Minute):
			t.Errorf("start %d: it does not lead", start)
		}
		if now := s.raft.ReloadableConfig().HeartbeatTimeout; now != cfg.Heartbeat {
			t.Errorf("start %d: the heartbeat timeout is %v", start, now)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

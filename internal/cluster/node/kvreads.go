package node

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	kvReadsPath    = "/cluster/v1/kv-reads"
	maxKVReadsBody = 16 << 20
	kvReadsTimeout = 10 * time.Second
	// finalFlushTimeout limits how long a flush delays sealing or shutdown, because the cluster may have no leader.
	finalFlushTimeout = time.Second
)

// kvReads delivers the KV reads of each node to the active one.
type kvReads struct{ node *Node }

func (k kvReads) store(ctx context.Context, report stale.Report) error {
	if s := k.node.Session(); s != nil {
		return s.Stale.StoreReport(ctx, report)
	}
	m := k.node.Member()
	leader, ok := m.Leader()
	if !ok || leader.Self {
		return storage.ErrNotLeader
	}
	body, err := json.Marshal(report)
	if err != nil {
		return err
	}
	return m.CallPeer(ctx, kvReadsTimeout, http.MethodPost, leader.ClusterAddr, kvReadsPath, bytes.NewReader(body), nil)
}

// ServeHTTP stores a standby's report, and responds once it is committed.
func (k kvReads) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var report stale.Report
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxKVReadsBody)).Decode(&report); err != nil {
		http.Error(w, "the report is malformed", http.StatusBadRequest)
		return
	}
	err := storage.ErrNotLeader
	// A deposed leader may lack a new secret, and would acknowledge its read without a write.
	if s := k.node.Session(); s != nil && k.node.Member().VerifyLeader(r.Context()) == nil {
		err = s.Stale.StoreReport(r.Context(), report)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

// flush makes one attempt to store the pending reads. After a failure they stay pending.
func (k kvReads) flush() {
	ctx, cancel := context.WithTimeout(context.Background(), finalFlushTimeout)
	defer cancel()
	_ = k.node.config.Session.Reads.Flush(ctx)
}

// flushBeforeExit retries, because the node that took over may not be active yet.
func (k kvReads) flushBeforeExit() {
	ctx, cancel := context.WithTimeout(context.Background(), finalFlushTimeout)
	defer cancel()
	for {
		err := k.node.config.Session.Reads.Flush(ctx)
		if err == nil {
			return
		}
		if ctx.Err() != nil || len(k.node.Member().OtherMembers()) == 0 {
			k.node.logger.Warn("this node is stopping before it could record the latest reads of secrets; last_read may be out of date", "error", err)
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// restartTrackingAfterDowngrade must run before this node replaces the previous leader's record.
func restartTrackingAfterDowngrade(ctx context.Context, m *member.Member) error {
	if tracked, err := member.LeaderTrackedReads(ctx, m); err != nil || tracked {
		return err
	}
	return stale.RestartTracking(ctx, m.Barrier)
}

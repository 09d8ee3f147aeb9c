package peerapi

import (
	"context"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	maxKVReadsBody = 16 << 20
	kvReadsTimeout = 10 * time.Second
	// finalFlushTimeout limits how long a flush delays sealing or shutdown, because the cluster may have no leader.
	finalFlushTimeout = time.Second
)

var kvReadsRoute = rpc.Route[stale.Report, rpc.None]{
	Method:     http.MethodPost,
	Path:       "/cluster/v1/kv-reads",
	Timeout:    kvReadsTimeout,
	MaxRequest: maxKVReadsBody,
}

// KVReads delivers the KV reads of each node to the active one.
type KVReads struct {
	Recorder *stale.Recorder

	node   Node
	logger hclog.Logger
}

func NewKVReads(node Node, logger hclog.Logger) *KVReads {
	k := &KVReads{node: node, logger: logger}
	k.Recorder = stale.NewRecorder(k.store)
	return k
}

func (k *KVReads) store(ctx context.Context, report stale.Report) error {
	if s := k.node.Session(); s != nil {
		return s.Stale.StoreReport(ctx, report)
	}

	m := k.node.Member()
	leader, ok := m.Leader()
	if !ok || leader.Self {
		return storage.ErrNotLeader
	}

	_, err := kvReadsRoute.Call(ctx, m, leader.ClusterAddr, report)
	return err
}

// Serve registers the handler on the cluster port.
func (k *KVReads) Serve(mux *http.ServeMux) { kvReadsRoute.Handle(mux, k.handle) }

// handle stores a standby's report, and responds once it is committed.
func (k *KVReads) handle(ctx context.Context, req rpc.Request[stale.Report]) (rpc.None, error) {
	report, err := req.Decode()
	if err != nil {
		return rpc.None{}, rpc.Error(http.StatusBadRequest, "the report is malformed")
	}

	// A deposed leader may lack a new secret, and would acknowledge its read without a write.
	s := k.node.Session()
	if s == nil {
		return rpc.None{}, storage.ErrNotLeader
	}
	if err := k.node.Member().VerifyLeader(ctx); err != nil {
		return rpc.None{}, storage.ErrNotLeader
	}

	return rpc.None{}, s.Stale.StoreReport(ctx, report)
}

// Flush makes one attempt to store the pending reads. After a failure they stay pending.
func (k *KVReads) Flush() {
	ctx, cancel := context.WithTimeout(context.Background(), finalFlushTimeout)
	defer cancel()
	_ = k.Recorder.Flush(ctx)
}

// FlushBeforeExit retries, because the node that took over may not be active yet.
func (k *KVReads) FlushBeforeExit() {
	ctx, cancel := context.WithTimeout(context.Background(), finalFlushTimeout)
	defer cancel()

	for {
		err := k.Recorder.Flush(ctx)
		if err == nil {
			return
		}
		if ctx.Err() != nil || len(k.node.Member().OtherMembers()) == 0 {
			k.logger.Warn("this node is stopping before it could record the latest reads of secrets; last_read may be out of date",
				"error", err)
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
}

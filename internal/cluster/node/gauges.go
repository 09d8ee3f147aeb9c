package node

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// emitGauges emits a node's gauges, whatever its state.
// https://developer.hashicorp.com/vault/docs/internals/telemetry/metrics/core-system
func emitGauges(ctx context.Context, emit metrics.Emit, st State, seals unseal.Report, m *member.Member, session Session) {
	var labels []metrics.Label
	if st.ClusterName != "" {
		labels = []metrics.Label{{Name: "cluster", Value: st.ClusterName}}
	}
	flag := func(name string, on bool) {
		value := 0.0
		if on {
			value = 1
		}
		emit(name, value, labels...)
	}
	flag("core.unsealed", !st.Sealed)
	flag("core.active", st.Active)
	flag("core.performance_standby", false)
	sealGauges(emit, seals, labels)
	if m == nil {
		return
	}

	knowsFork := m.Store.IsForked() || m.Store.HasForkedFollower()
	flag("raft.data_mismatch", m.Store.Verdict().Mismatch() || knowsFork)

	s := m.Store.Stats()
	emit("raft_storage.stats.applied_index", float64(s.AppliedIndex))
	emit("raft_storage.stats.commit_index", float64(s.CommitIndex))
	emit("raft_storage.stats.fsm_pending", float64(max(s.CommitIndex, s.AppliedIndex)-s.AppliedIndex))
	emit("raft.term", float64(s.Term))
	emit("raft.last_index", float64(s.LastIndex))
	if !s.LastContact.IsZero() {
		emit("raft.leader.last_contact_ms", float64(time.Since(s.LastContact).Milliseconds()))
	}

	servers := m.Store.Servers()
	voters := 0
	for _, server := range servers {
		if server.Voter {
			voters++
		}
	}
	emit("raft.voters", float64(voters))
	emit("raft.peers", float64(len(servers)))
	if session != nil {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		session.Usage(ctx, emit)
	}
}

func sealGauges(emit metrics.Emit, report unseal.Report, cluster []metrics.Label) {
	for _, s := range report.Seals {
		if !s.Needed {
			continue
		}
		healthy := 0.0
		if s.Healthy {
			healthy = 1
		}
		emit("seal.healthy", healthy, metrics.Label{Name: "name", Value: s.Name}, metrics.Label{Name: "type", Value: s.Type})
	}
	var unhealthyFor time.Duration
	if !report.UnhealthySince.IsZero() {
		unhealthyFor = time.Since(report.UnhealthySince)
	}
	emit("seal.unreachable.time", float64(unhealthyFor.Milliseconds()), cluster...)
	emit("seal.pending_changes", float64(report.Pending), cluster...)
}

package membership

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/autopilot"
)

// AutopilotPath holds autopilot.Config as JSON, outside the barrier.
const AutopilotPath = "core/autopilot"

// Autopilot monitors the members while this node is active.
type Autopilot struct {
	node        Node
	roster      *Roster
	reports     *peerReports
	clusterAddr string // of this node
	logger      hclog.Logger

	pilot atomic.Pointer[autopilot.Pilot] // while active
}

// start starts autopilot unless it is running. ctx is done when the node stops.
func (a *Autopilot) start(ctx context.Context, m *member.Member) {
	if a.pilot.Load() != nil {
		return
	}
	a.reports.reset()
	a.pilot.Store(autopilot.Start(m.Store.Raft(), &a.roster.mu, autopilotCluster{a, ctx, m}, 0, 0, a.logger))
}

func (a *Autopilot) stop() {
	if p := a.pilot.Swap(nil); p != nil {
		p.Stop()
	}
}

// autopilotCluster implements autopilot.Cluster.
type autopilotCluster struct {
	a   *Autopilot
	ctx context.Context // done when the node stops
	m   *member.Member
}

// Config implements autopilot.Cluster.
func (p autopilotCluster) Config() autopilot.Config { return loadAutopilotConfig(p.m, p.a.logger) }

// loadAutopilotConfig returns the stored configuration, or the defaults.
func loadAutopilotConfig(m *member.Member, logger hclog.Logger) autopilot.Config {
	c := autopilot.Default()
	e, err := m.Store.Get(context.Background(), AutopilotPath)
	if err != nil || !e.Exists() {
		return c
	}

	if err := json.Unmarshal(e.Value, &c); err != nil {
		logger.Error("cannot read the stored autopilot configuration; using the defaults", "error", err)
		return autopilot.Default()
	}
	return c
}

// Members implements autopilot.Cluster.
func (p autopilotCluster) Members() []autopilot.Member {
	var out []autopilot.Member
	for _, s := range p.m.Store.Servers() {
		m := autopilot.Member{ID: s.ID, NonVoter: p.m.NonVoter(context.Background(), s.ID)}
		if s.ID == p.a.roster.id {
			own := p.a.reports.ownState(p.m)
			m.Leader = true
			m.Version = own.Version
			m.Stats = own.Stats()
		} else {
			report, _ := p.a.reports.get(s.ID)
			m.Heard = report.receivedAt
			m.Version = report.Version
			m.Stats = report.Stats()
		}
		out = append(out, m)
	}
	return out
}

// PollMembers implements autopilot.Cluster.
func (p autopilotCluster) PollMembers(ctx context.Context) { p.a.reports.pollMembers(ctx, p.m) }

// HasFault implements autopilot.Cluster. A wrong clock does not count, because such a node votes and stores data like any other.
func (p autopilotCluster) HasFault(id string) bool {
	isUnhealthy := func(f *health.Fault) bool { return f != nil && f.Kind != health.ClockWrong }
	if id == p.a.roster.id {
		return isUnhealthy(p.a.node.Fault())
	}

	report, _ := p.a.reports.get(id)
	return isUnhealthy(report.Fault) || p.m.Store.FollowerFault(id) != nil || p.m.Store.IsForkedFollower(id)
}

// CheckPromotion implements autopilot.Cluster.
func (p autopilotCluster) CheckPromotion(id string) error { return checkPromotion(p.ctx, p.m, id) }

// Remove implements autopilot.Cluster.
func (p autopilotCluster) Remove(id string) {
	p.a.logger.Warn("autopilot is removing a member that has been unreachable for too long", "node_id", id)
	go func() { // autopilot must not block
		ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
		defer cancel()
		if err := p.a.roster.RemovePeer(ctx, id); err != nil {
			p.a.logger.Warn("autopilot cannot remove a dead member", "node_id", id, "error", err)
		}
	}()
}

var errAutopilotStarting = engine.Errorf(engine.Unavailable, "autopilot has just started on this active node: try again in a second")

// AutopilotState implements sys.Members.
func (a *Autopilot) AutopilotState(context.Context) (autopilot.State, error) {
	m, err := a.node.Active()
	if err != nil {
		return autopilot.State{}, err
	}
	if m.Port == nil {
		return autopilot.State{}, ErrAlone
	}

	if p := a.pilot.Load(); p != nil {
		if st, ok := p.State(); ok {
			return st, nil
		}
	}
	return autopilot.State{}, errAutopilotStarting
}

// AutopilotConfig implements sys.Members.
func (a *Autopilot) AutopilotConfig(context.Context) (autopilot.Config, error) {
	m := a.node.Member()
	return loadAutopilotConfig(m, a.logger), nil
}

// SetAutopilotConfig implements sys.Members.
func (a *Autopilot) SetAutopilotConfig(ctx context.Context, c autopilot.Config) error {
	m, err := a.node.Active()
	if err != nil {
		return err
	}

	tx := storage.Begin(m.Store)
	if err := storage.PutJSON(tx, AutopilotPath, c); err != nil {
		return err
	}
	return tx.Commit(ctx)
}

// HANodes implements sys.Members.
func (a *Autopilot) HANodes(ctx context.Context) ([]sys.HANode, error) {
	m, err := a.node.Active()
	if err != nil {
		return nil, err
	}

	own := a.reports.ownState(m)
	out := []sys.HANode{{Hostname: own.Hostname, APIAddress: own.APIAddr,
		ClusterAddress: peerURL(a.clusterAddr), ActiveNode: true, Version: own.Version}}
	if m.Port == nil {
		return out, nil
	}

	a.reports.pollMembers(ctx, m)
	for _, s := range m.Store.Servers() {
		report, ok := a.reports.get(s.ID)
		if s.ID == a.roster.id || !ok {
			continue // no response since this node became active
		}
		out = append(out, sys.HANode{
			Hostname:       report.Hostname,
			APIAddress:     report.APIAddr,
			ClusterAddress: peerURL(s.Address),
			Version:        report.Version,
			LastEcho:       &report.receivedAt,
			EchoMillis:     report.roundTrip.Milliseconds(),
			Sealed:         report.Sealed,
		})
	}
	return out, nil
}

// peerURL formats a cluster address. It returns "" for a node without one, such as a development server.
func peerURL(addr string) string {
	if addr == "" {
		return ""
	}
	return "https://" + addr
}

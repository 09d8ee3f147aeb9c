package sys

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage/autopilot"
)

// Members manages cluster membership. Methods that need the active node return storage.ErrNotLeader elsewhere.
type Members interface {
	// Servers returns the members, and the Raft index of that configuration.
	Servers() (servers []Server, index uint64, err error)
	RemovePeer(ctx context.Context, id string) error
	AutopilotState(ctx context.Context) (autopilot.State, error)
	AutopilotConfig(ctx context.Context) (autopilot.Config, error)
	SetAutopilotConfig(ctx context.Context, c autopilot.Config) error
	// HANodes returns the active node and the standbys that have contacted it.
	HANodes(ctx context.Context) ([]HANode, error)
	// RotateClusterCA only starts a rotation. ClusterCA reports its progress.
	ClusterCA(ctx context.Context) (ClusterCA, error)
	RotateClusterCA(ctx context.Context) (ClusterCA, error)
}

// Server is a member of the cluster, as sys/storage/raft/configuration shows it.
type Server struct {
	NodeID          string `json:"node_id"`
	Address         string `json:"address"`
	Leader          bool   `json:"leader"`
	ProtocolVersion string `json:"protocol_version"`
	Voter           bool   `json:"voter"`
}

// HANode is a node in sys/ha-status.
type HANode struct {
	Hostname       string     `json:"hostname"`
	APIAddress     string     `json:"api_address"`
	ClusterAddress string     `json:"cluster_address"`
	ActiveNode     bool       `json:"active_node"`
	Version        string     `json:"version"`
	LastEcho       *time.Time `json:"last_echo"` // null for the active node
	EchoMillis     int64      `json:"echo_duration_ms"`
	Sealed         bool       `json:"sealed"` // not in Vault: a sealed node replicates, but serves no requests

	// Vault Enterprise fields, empty here.
	ClockSkewMillis int64  `json:"clock_skew_ms"`
	CanaryAgeMillis int64  `json:"replication_primary_canary_age_ms"`
	UpgradeVersion  string `json:"upgrade_version"`
	RedundancyZone  string `json:"redundancy_zone"`
}

// ClusterCA is the state of the cluster port's CA.
type ClusterCA struct {
	Issuing    string    `json:"issuing"` // SHA-256 of its certificate, in hexadecimal
	Made       time.Time `json:"made"`
	Trusted    []string  `json:"trusted"`     // all CAs that members accept
	Phase      string    `json:"phase"`       // idle, trusting (the new CA) or renewing (certificates)
	WaitingFor []string  `json:"waiting_for"` // node ids
}

type raftRoutes struct{ members Members }

func (r raftRoutes) routes() []engine.Route {
	return []engine.Route{
		{Path: "storage/raft/configuration", Help: "List the members of the Raft cluster.", Answers: engine.Answers{engine.Read: raftConfiguration{}}, Read: r.raftConfiguration},
		{Path: "storage/raft/remove-peer", Help: "Remove a node from the Raft cluster.", Answers: engine.Answers{engine.Update: engine.Nothing{}}, External: true, Write: r.removePeer, Fields: []engine.Field{
			{Name: "server_id", Required: true, Help: "ID of the node, as shown by storage/raft/configuration."},
			{Name: "dr_operation_token", Help: "Accepted but ignored. It applies only to Vault Enterprise DR secondaries."}}},
		{Path: "storage/raft/autopilot/state", Help: "Read the state of the Raft cluster, as reported by autopilot.", Answers: engine.Answers{engine.Read: autopilot.State{}}, Read: r.autopilotState},
		{Path: "storage/raft/autopilot/configuration", Help: "Configure autopilot.", External: true, Fields: param.Fields[autopilotInput](),
			Answers: engine.Answers{engine.Read: autopilotConfig{}, engine.Update: engine.Nothing{}},
			Read:    r.autopilotConfig, Write: r.setAutopilotConfig},
		{Path: "storage/raft/cluster-ca", Help: "Read the CA of the cluster port.", Answers: engine.Answers{engine.Read: ClusterCA{}}, External: true, Read: r.clusterCA},
		{Path: "storage/raft/cluster-ca/rotate", Help: "Rotate the CA of the cluster port.", Answers: engine.Answers{engine.Update: ClusterCA{}}, Sudo: true, External: true, Write: r.rotateClusterCA},
		{Path: "ha-status", Help: "List the active node and the standbys that have contacted it.", Answers: engine.Answers{engine.Read: engine.TopLevel{Data: haStatus{}}}, Read: r.haStatus},
	}
}

type raftConfiguration struct {
	Config raftServers `json:"config"`
}

type raftServers struct {
	Index   uint64   `json:"index"`
	Servers []Server `json:"servers"`
}

type haStatus struct {
	Nodes []HANode `json:"nodes"`
}

// autopilotConfig has durations in Go's format, such as "10s".
type autopilotConfig struct {
	CleanupDeadServers             bool   `json:"cleanup_dead_servers"`
	LastContactThreshold           string `json:"last_contact_threshold"`
	DeadServerLastContactThreshold string `json:"dead_server_last_contact_threshold"`
	MaxTrailingLogs                uint64 `json:"max_trailing_logs"`
	MinQuorum                      uint   `json:"min_quorum"`
	ServerStabilizationTime        string `json:"server_stabilization_time"`
	DisableUpgradeMigration        bool   `json:"disable_upgrade_migration"`
}

func (r raftRoutes) raftConfiguration(context.Context, *engine.Request) (*engine.Response, error) {
	servers, index, err := r.members.Servers()
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"config": map[string]any{"index": index, "servers": servers}}}, nil
}

func (r raftRoutes) removePeer(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	id := req.Data.String("server_id")
	if id == "" {
		return nil, engine.Invalidf("missing server_id: specify the node to remove, as shown by \"operator raft list-peers\"")
	}
	return nil, r.members.RemovePeer(ctx, id)
}

func (r raftRoutes) autopilotState(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	st, err := r.members.AutopilotState(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: st}, nil
}

type autopilotInput struct {
	CleanupDeadServers             bool          `param:"cleanup_dead_servers" help:"Remove nodes that are unreachable for longer than dead_server_last_contact_threshold."`
	LastContactThreshold           time.Duration `param:"last_contact_threshold" help:"A node is unhealthy after this long without contact with the leader."`
	DeadServerLastContactThreshold time.Duration `param:"dead_server_last_contact_threshold" help:"How long a node must be unreachable before it is considered dead. At least 1m."`
	MaxTrailingLogs                int64         `param:"max_trailing_logs" help:"A node is unhealthy if it is behind by more than this many log entries."`
	MinQuorum                      int64         `param:"min_quorum" help:"Dead server cleanup never leaves fewer voters than this. Must be at least 3 if cleanup_dead_servers is enabled."`
	ServerStabilizationTime        time.Duration `param:"server_stabilization_time" help:"How long a new node must be healthy before it becomes a voter."`
	DisableUpgradeMigration        bool          `param:"disable_upgrade_migration" help:"Stored, but has no effect, because there are no automated upgrade migrations."`
	DROperationToken               string        `param:"dr_operation_token" help:"Accepted but ignored. It applies only to Vault Enterprise DR secondaries."`
}

func (r raftRoutes) autopilotConfig(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	c, err := r.members.AutopilotConfig(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{
		"cleanup_dead_servers": c.CleanupDeadServers, "last_contact_threshold": c.LastContactThreshold.String(),
		"dead_server_last_contact_threshold": c.DeadServerLastContactThreshold.String(), "max_trailing_logs": c.MaxTrailingLogs,
		"min_quorum": c.MinQuorum, "server_stabilization_time": c.ServerStabilizationTime.String(), "disable_upgrade_migration": c.DisableUpgradeMigration,
	}}, nil
}

func (r raftRoutes) setAutopilotConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := r.members.AutopilotConfig(ctx)
	if err != nil {
		return nil, err
	}
	in := autopilotInput{CleanupDeadServers: c.CleanupDeadServers, LastContactThreshold: c.LastContactThreshold, DeadServerLastContactThreshold: c.DeadServerLastContactThreshold,
		MaxTrailingLogs: int64(c.MaxTrailingLogs), MinQuorum: int64(c.MinQuorum), ServerStabilizationTime: c.ServerStabilizationTime, DisableUpgradeMigration: c.DisableUpgradeMigration}
	if err := param.Update(req.Data, &in); err != nil {
		return nil, err
	}
	if in.LastContactThreshold == 0 { // the Go client sends 0 for an omitted value
		in.LastContactThreshold = c.LastContactThreshold
	}
	switch {
	case in.MaxTrailingLogs < 0 || in.MaxTrailingLogs > 1<<31:
		return nil, engine.Invalidf("max_trailing_logs must be from 0 to %d", 1<<31)
	case in.MinQuorum < 0 || in.MinQuorum > 1<<31:
		return nil, engine.Invalidf("min_quorum must be from 0 to %d", 1<<31)
	}
	c = autopilot.Config{CleanupDeadServers: in.CleanupDeadServers, LastContactThreshold: in.LastContactThreshold, DeadServerLastContactThreshold: in.DeadServerLastContactThreshold,
		MaxTrailingLogs: uint64(in.MaxTrailingLogs), MinQuorum: uint(in.MinQuorum), ServerStabilizationTime: in.ServerStabilizationTime, DisableUpgradeMigration: in.DisableUpgradeMigration}
	if err := c.Check(); err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	return nil, r.members.SetAutopilotConfig(ctx, c)
}

func (r raftRoutes) haStatus(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	nodes, err := r.members.HANodes(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{TopLevel: true, Data: map[string]any{"nodes": nodes}}, nil
}

func (r raftRoutes) clusterCA(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	st, err := r.members.ClusterCA(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: st}, nil
}

func (r raftRoutes) rotateClusterCA(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
	st, err := r.members.RotateClusterCA(ctx)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: st}, nil
}

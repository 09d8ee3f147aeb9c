package sysapi

import (
	"context"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/observe/health"
)

// FetchStatus is the answer of sys/seal-status, with what the stock client does not know.
func FetchStatus(ctx context.Context, client *api.Client) (*SealStatus, error) {
	resp, err := client.Logical().ReadRawWithContext(ctx, "sys/seal-status")
	if resp != nil {
		defer resp.Body.Close()
	}
	if err != nil {
		return nil, err
	}
	status := &SealStatus{}
	return status, resp.DecodeJSON(status)
}

// SealStatus is the answer of `status`: that of sys/seal-status and of sys/leader in one.
type SealStatus struct {
	api.SealStatusResponse
	Strongroom           string         `json:"strongroom_version,omitempty"`
	Trial                bool           `json:"trial,omitempty"`
	VaultData            string         `json:"vault_data,omitempty"`
	Restore              *RestoreStatus `json:"restore,omitempty"`
	SharesUnseal         *bool          `json:"shares_unseal,omitempty"`
	Seals                []SealHealth   `json:"seals,omitempty"`
	Fault                *health.Fault  `json:"fault,omitempty"`
	Unavailable          bool           `json:"unavailable,omitempty"`
	HAEnabled            bool           `json:"ha_enabled"`
	IsSelf               bool           `json:"is_self,omitempty"`
	ActiveTime           time.Time      `json:"active_time"`
	LeaderAddress        string         `json:"leader_address,omitempty"`
	LeaderClusterAddress string         `json:"leader_cluster_address,omitempty"`
	RaftCommittedIndex   uint64         `json:"raft_committed_index,omitempty"`
	RaftAppliedIndex     uint64         `json:"raft_applied_index,omitempty"`
	PerfStandby          bool           `json:"performance_standby,omitempty"`
	LastWAL              uint64         `json:"last_wal,omitempty"`
}

// restoreWaiting is the state of a server whose restore block has not restored a snapshot yet.
const restoreWaiting = "waiting"

// RestoreStatus is how far the restore of an empty server is.
type RestoreStatus struct {
	State    string `json:"state"`
	Snapshot *struct {
		ID          string    `json:"id"`
		Created     time.Time `json:"created"`
		ClusterID   string    `json:"cluster_id"`
		ClusterName string    `json:"cluster_name"`
		Source      string    `json:"source"`
	} `json:"snapshot,omitempty"`
}

// SealHealth is one seal in Strongroom's response to sys/seal-status.
type SealHealth struct {
	Name           string `json:"name"`
	Type           string `json:"type"`
	Configured     bool   `json:"configured"`
	Disabled       bool   `json:"disabled"`
	Enrolled       bool   `json:"enrolled"`
	Healthy        bool   `json:"healthy"`
	UnhealthySince string `json:"unhealthy_since,omitempty"`
	LastCheck      string `json:"last_check,omitempty"`
	Problem        string `json:"problem,omitempty"`
	Pending        string `json:"pending,omitempty"`
}

// Seal types, as the API names them.
const (
	ShamirSeal = "shamir"
	MultiSeal  = "multiseal"
)

const SnapshotAutoPath = "sys/storage/raft/snapshot-auto/"

package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"
)

func StatusCommand() *Command {
	return &Command{
		Name: "status", Synopsis: "Show a server's seal and HA status",
		Usage: "[options]", Output: Formatted,
		Help: `
Prints whether the server is sealed, and its role in the cluster. The command needs no token. The exit code is 0 if
the server is unsealed, 2 if it is sealed, and 1 on an error. A server that can neither write nor forward requests
counts as an error.

If there are several seals, or if the only seal fails, the command also prints each seal's health on this server. If
you add, remove or change a seal, that seal is marked as pending until "vault operator seals apply" completes. An
unhealthy seal does not change the exit code.`,
		Setup: NoFlags(func(ctx context.Context, c *Call, client *api.Client) error {
			status, err := FetchStatus(ctx, client)
			if err != nil {
				return statusError("Error checking seal status", err)
			}
			if err := printStatus(ctx, c, client, status); err != nil {
				return statusError("Error checking leader status", err)
			}
			if status.Sealed {
				return Silent(2)
			}
			if status.Unavailable { // readiness probes run this command
				return Usagef("This server can neither write nor forward requests. Run \"vault operator doctor\".")
			}
			return nil
		}),
	}
}

// statusError is an API error with exit code 1, since 2 means sealed here.
func statusError(attempt string, err error) error {
	if IsInterceptedRequest(err) {
		return err
	}
	var failed *Error
	if errors.As(err, &failed) {
		return Usagef("%w", err)
	}
	return Usagef("%s: %w", attempt, err)
}

func restoreRows(r *RestoreStatus) []string {
	if r == nil {
		return nil
	}
	rows := []string{Row("Restore", r.State)}
	if s := r.Snapshot; s != nil {
		rows = append(rows, Row("Snapshot Taken", s.Created.Format(time.RFC3339)), Row("Snapshot Cluster Name", s.ClusterName),
			Row("Snapshot Cluster ID", s.ClusterID), Row("Snapshot Source", s.Source))
	}
	return rows
}

// printStatus adds what sys/leader knows and prints both. A sealed or uninitialised server may not answer
// that one; such a refusal is no error here.
func printStatus(ctx context.Context, c *Call, client *api.Client, status *SealStatus) error {
	full := *status
	if !showsSeals(&full) {
		full.Seals, full.SharesUnseal = nil, nil
	}
	client.SetMaxRetries(0) // a sealed server answers 503, and will again
	leader, err := client.Sys().LeaderWithContext(ctx)
	var refused *api.ResponseError
	switch {
	case err == nil:
		full.HAEnabled = leader.HAEnabled
		full.IsSelf = leader.IsSelf
		full.ActiveTime = leader.ActiveTime
		full.LeaderAddress = leader.LeaderAddress
		full.LeaderClusterAddress = leader.LeaderClusterAddress
		full.RaftCommittedIndex = leader.RaftCommittedIndex
		full.RaftAppliedIndex = leader.RaftAppliedIndex
		full.PerfStandby = leader.PerfStandby
		full.LastWAL = leader.LastWAL
	case status.Sealed && errors.As(err, &refused) && refused.StatusCode == http.StatusServiceUnavailable:
		full.HAEnabled = status.StorageType == "raft"
	default:
		return err
	}
	c.Warnings(status.Warnings)
	return c.Print(full, func() string { return statusTable(&full) })
}

func statusTable(s *SealStatus) string {
	rows := []string{Row("Seal Type", s.Type)}
	shares := "Total Shares"
	if s.RecoverySeal {
		rows = append(rows, Row("Recovery Seal Type", s.RecoverySealType))
		shares = "Total Recovery Shares"
	}
	rows = append(rows, Row("Initialized", s.Initialized), Row("Sealed", s.Sealed), Row(shares, s.N), Row("Threshold", s.T))
	if s.SharesUnseal != nil {
		rows = append(rows, Row("Recovery Keys Unseal", *s.SharesUnseal))
	}
	rows = append(rows, sealRows(s.Seals)...)
	if s.Sealed {
		rows = append(rows, Row("Unseal Progress", fmt.Sprintf("%d/%d", s.Progress, s.T)), Row("Unseal Nonce", s.Nonce))
	}
	if s.Trial {
		rows = append(rows, Row("Mode", "trial"))
	}
	if s.VaultData != "" {
		rows = append(rows, Row("Vault Data", s.VaultData))
	}
	rows = append(rows, restoreRows(s.Restore)...)
	if s.Migration {
		rows = append(rows, Row("Seal Migration in Progress", s.Migration))
	}
	rows = append(rows, Row("Version", s.Version))
	if s.Strongroom != "" {
		rows = append(rows, Row("Strongroom", s.Strongroom))
	}
	rows = append(rows, Row("Build Date", s.BuildDate), Row("Storage Type", s.StorageType))
	if s.ClusterName != "" && s.ClusterID != "" {
		rows = append(rows, Row("Cluster Name", s.ClusterName), Row("Cluster ID", s.ClusterID))
	}
	if s.RemovedFromCluster != nil {
		rows = append(rows, Row("Removed From Cluster", *s.RemovedFromCluster))
	}
	rows = append(rows, Row("HA Enabled", s.HAEnabled))
	return KeyValue(append(rows, haRows(s)...)...)
}

func haRows(s *SealStatus) []string {
	if !s.HAEnabled || s.Sealed {
		return nil
	}
	rows := []string{Row("HA Cluster", s.LeaderClusterAddress)}
	switch {
	case s.IsSelf:
		rows = append(rows, Row("HA Mode", "active"))
		if !s.ActiveTime.IsZero() {
			rows = append(rows, Row("Active Since", s.ActiveTime.Format(time.RFC3339Nano)))
		}
	default:
		mode := "standby"
		if s.PerfStandby {
			mode = "performance standby"
		}
		leader := s.LeaderAddress
		if leader == "" {
			leader = "<none>"
		}
		rows = append(rows, Row("HA Mode", mode), Row("Active Node Address", leader))
	}
	if s.RaftCommittedIndex > 0 {
		rows = append(rows, Row("Raft Committed Index", s.RaftCommittedIndex))
	}
	if s.RaftAppliedIndex > 0 {
		rows = append(rows, Row("Raft Applied Index", s.RaftAppliedIndex))
	}
	return rows
}

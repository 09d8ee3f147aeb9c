package operator

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

func StatusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Synopsis: "Show a server's seal and HA status",
		Usage: "[options]", Output: cli.Formatted,
		Help: `
Prints whether the server is sealed, and its role in the cluster. The command needs no token. The exit code is 0 if
the server is unsealed, 2 if it is sealed, and 1 on an error. A server that can neither write nor forward requests
counts as an error.

If there are several seals, or if the only seal fails, the command also prints each seal's health on this server. If
you add, remove or change a seal, that seal is marked as pending until "vault operator seals apply" completes. An
unhealthy seal does not change the exit code.`,
		Setup: cli.NoFlags(func(ctx context.Context, c *cli.Call, client *api.Client) error {
			status, err := sysapi.FetchStatus(ctx, client)
			if err != nil {
				return statusError("Error checking seal status", err)
			}
			if err := printStatus(ctx, c, client, status); err != nil {
				return statusError("Error checking leader status", err)
			}
			if status.Sealed {
				return cli.Silent(2)
			}
			if status.Unavailable { // readiness probes run this command
				return cli.Usagef("This server can neither write nor forward requests. Run \"vault operator doctor\".")
			}
			return nil
		}),
	}
}

// statusError is an API error with exit code 1, since 2 means sealed here.
func statusError(attempt string, err error) error {
	if cli.IsInterceptedRequest(err) {
		return err
	}
	var failed *cli.Error
	if errors.As(err, &failed) {
		return cli.Usagef("%w", err)
	}
	return cli.Usagef("%s: %w", attempt, err)
}

func restoreRows(r *sysapi.RestoreStatus) []string {
	if r == nil {
		return nil
	}
	rows := []string{cli.Row("Restore", r.State)}
	if s := r.Snapshot; s != nil {
		rows = append(rows, cli.Row("Snapshot Taken", s.Created.Format(time.RFC3339)), cli.Row("Snapshot Cluster Name", s.ClusterName),
			cli.Row("Snapshot Cluster ID", s.ClusterID), cli.Row("Snapshot Source", s.Source))
	}
	return rows
}

// printStatus adds what sys/leader knows and prints both. A sealed or uninitialised server may not answer
// that one; such a refusal is no error here.
func printStatus(ctx context.Context, c *cli.Call, client *api.Client, status *sysapi.SealStatus) error {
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

func statusTable(s *sysapi.SealStatus) string {
	rows := []string{cli.Row("Seal Type", s.Type)}
	shares := "Total Shares"
	if s.RecoverySeal {
		rows = append(rows, cli.Row("Recovery Seal Type", s.RecoverySealType))
		shares = "Total Recovery Shares"
	}
	rows = append(rows, cli.Row("Initialized", s.Initialized), cli.Row("Sealed", s.Sealed), cli.Row(shares, s.N), cli.Row("Threshold", s.T))
	if s.SharesUnseal != nil {
		rows = append(rows, cli.Row("Recovery Keys Unseal", *s.SharesUnseal))
	}
	rows = append(rows, sealRows(s.Seals)...)
	if s.Sealed {
		rows = append(rows, cli.Row("Unseal Progress", fmt.Sprintf("%d/%d", s.Progress, s.T)), cli.Row("Unseal Nonce", s.Nonce))
	}
	if s.Trial {
		rows = append(rows, cli.Row("Mode", "trial"))
	}
	if s.VaultData != "" {
		rows = append(rows, cli.Row("Vault Data", s.VaultData))
	}
	rows = append(rows, restoreRows(s.Restore)...)
	if s.Migration {
		rows = append(rows, cli.Row("Seal Migration in Progress", s.Migration))
	}
	rows = append(rows, cli.Row("Version", s.Version))
	if s.Strongroom != "" {
		rows = append(rows, cli.Row("Strongroom", s.Strongroom))
	}
	rows = append(rows, cli.Row("Build Date", s.BuildDate), cli.Row("Storage Type", s.StorageType))
	if s.ClusterName != "" && s.ClusterID != "" {
		rows = append(rows, cli.Row("Cluster Name", s.ClusterName), cli.Row("Cluster ID", s.ClusterID))
	}
	if s.RemovedFromCluster != nil {
		rows = append(rows, cli.Row("Removed From Cluster", *s.RemovedFromCluster))
	}
	rows = append(rows, cli.Row("HA Enabled", s.HAEnabled))
	return cli.KeyValue(append(rows, haRows(s)...)...)
}

func haRows(s *sysapi.SealStatus) []string {
	if !s.HAEnabled || s.Sealed {
		return nil
	}
	rows := []string{cli.Row("HA Cluster", s.LeaderClusterAddress)}
	switch {
	case s.IsSelf:
		rows = append(rows, cli.Row("HA Mode", "active"))
		if !s.ActiveTime.IsZero() {
			rows = append(rows, cli.Row("Active Since", s.ActiveTime.Format(time.RFC3339Nano)))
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
		rows = append(rows, cli.Row("HA Mode", mode), cli.Row("Active Node Address", leader))
	}
	if s.RaftCommittedIndex > 0 {
		rows = append(rows, cli.Row("Raft Committed Index", s.RaftCommittedIndex))
	}
	if s.RaftAppliedIndex > 0 {
		rows = append(rows, cli.Row("Raft Applied Index", s.RaftAppliedIndex))
	}
	return rows
}

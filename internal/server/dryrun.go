package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// DryRunImport imports a snapshot of Vault as a server with config would import Vault's data in place. It is safe next to a running
// Vault: the node gets a temporary directory, binds no port and does no background work. It does open the audit files, as Vault does.
func DryRunImport(ctx context.Context, config *Config, opts Options, snapshot io.Reader, logger hclog.Logger,
	readKeys func(recovery bool, threshold int) ([]string, error)) (report *mountimport.Report, err error) {
	storage := config.Storage
	storage.Path, err = os.MkdirTemp("", "strongroom-dry-run-") // not in memory, which Vault's container may lack
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(storage.Path)

	nc, _, err := openDependencies(config, storage, opts, logger)
	if err != nil {
		return nil, err
	}
	defer nc.Session.Audit.Close()

	nc.ClusterBind, nc.ClusterAddr = "", ""
	n := node.New(nc)
	defer n.Close()

	source, err := volumeimport.OpenSnapshot(snapshot, storage.Path)
	if err != nil {
		return nil, err
	}
	defer source.Close()

	self := config.Storage.NodeID
	if _, err := os.Stat(filepath.Join(config.Storage.Path, nodeIDFile)); err == nil { // so ResolveNodeID writes nothing
		self, err = ResolveNodeID(config.Storage)
		if err != nil {
			return nil, err
		}
	}
	if err := checkMembers(ctx, source.Snapshot.Members, self); err != nil {
		return nil, err
	}

	var keys []string
	if source.Seal.Threshold > 0 { // otherwise the import refuses the seal
		keys, err = readKeys(source.Seal.Auto(), source.Seal.Threshold)
		if err != nil {
			return nil, err
		}
	}

	shares := make([][]byte, len(keys))
	for i, key := range keys {
		shares[i], err = httpapi.DecodeShare(key)
		if err != nil {
			return nil, err
		}
		defer clear(shares[i])
	}

	report, err = n.InPlace.DryRun(ctx, source, shares)
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Err != nil { // its text omits the cause, which a server would log
		logger.Error("cannot import", "error", e.Err)
	}
	return report, err
}

// checkMembers dials Vault's other Raft members, because the import needs each of them. self is "" if this node's ID is unknown.
func checkMembers(ctx context.Context, members []vaultstorage.Server, self string) error {
	assumesSoleMember := len(members) == 1 && self == ""
	if len(members) == 0 || assumesSoleMember {
		return nil
	}
	if self != "" && !slices.ContainsFunc(members, func(m vaultstorage.Server) bool { return m.ID == self }) {
		return fmt.Errorf("the snapshot's cluster has no node %q: save a snapshot of this node's cluster", self)
	}

	var errs []error
	for _, m := range members {
		if m.ID == self {
			continue
		}

		conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", m.Address)
		if err != nil {
			// Not %w, or the CLI would add its advice about VAULT_ADDR.
			errs = append(errs, fmt.Errorf("node %q is unreachable (%v): "+
				"start it, or run \"vault operator raft remove-peer\" and save a new snapshot", m.ID, err))
			continue
		}
		conn.Close()
	}
	return errors.Join(errs...)
}

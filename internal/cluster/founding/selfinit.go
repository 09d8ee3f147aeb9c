package founding

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// peerGrace is how long a node that initializes itself waits for a minority of its peers, which may be starting too.
const peerGrace = 10 * time.Second

// SelfInitialize creates the cluster that the initialize blocks declare, unless this node finds one to join.
// It creates no root token, and discards the recovery key.
func (f *Founder) SelfInitialize(ctx context.Context) {
	if !f.Founder {
		if f.node.Member() == nil {
			f.logger.Info("initialize stanzas: waiting for the first node in retry_join to create the cluster; " +
				"retry_join must start with the same node in every node's configuration")
		}
		return
	}
	defer f.warnOfUnlistedMembers(ctx)

	var lastLogged string
	start := time.Now()
	for {
		if _, invited := f.joiner.Invitation(); invited || f.node.Member() != nil {
			return
		}

		if f.isReadyToInitialize(ctx, start) {
			res, err := f.Init(ctx, InitRequest{RecoveryShares: 1, RecoveryThreshold: 1, selfInit: true})
			if err == nil {
				secret.Bytes(res.Shares[0]).Zero()
				return
			}
			if ctx.Err() == nil && f.node.Member() == nil && err.Error() != lastLogged {
				lastLogged = err.Error()
				f.logger.Error("cannot initialize this cluster automatically; trying again", "error", err)
			}
		}

		if !timing.Sleep(ctx, time.Second) {
			return
		}
	}
}

// isReadyToInitialize reports whether a node that began to wait at start has waited enough for a restore and for its peers.
func (f *Founder) isReadyToInitialize(ctx context.Context, start time.Time) bool {
	if f.Restorer.MayRestore() {
		return false
	}
	return time.Since(start) > peerGrace || f.allPeersEmpty(ctx)
}

// warnOfUnlistedMembers logs once if the cluster outgrows this node's retry_join. It returns then, or when ctx is done.
func (f *Founder) warnOfUnlistedMembers(ctx context.Context) {
	listed, known := f.joiner.AddressCount()
	if !known {
		return
	}

	for timing.Sleep(ctx, peerGrace) {
		// listed includes this node, so the list is too short once there are as many other members.
		if m := f.node.Member(); m != nil && len(m.OtherMembers()) >= max(listed, 1) {
			f.logger.Warn("retry_join does not list every member, so this node could create a second cluster if it lost its disk: " +
				"add a retry_join block for each member, with this node first")
			return
		}
	}
}

// allPeersEmpty is false with auto_join, which may not find every node yet.
func (f *Founder) allPeersEmpty(ctx context.Context) bool {
	_, hasFixedList := f.joiner.AddressCount()
	s := f.joiner.Survey(ctx)
	return hasFixedList && !s.DataSeen && s.Empty >= f.countNodes(s)
}

// countNodes returns the size of the cluster that retry_join describes, if no node has data.
func (f *Founder) countNodes(s join.Survey) int {
	nodes := s.Empty + len(s.Unknown)
	if addresses, known := f.joiner.AddressCount(); known {
		return min(nodes, addresses) // the first address is this node's own, even if it does not respond
	}
	return nodes
}

// checkPeers refuses to create a second cluster beside one that exists, or may exist.
func (f *Founder) checkPeers(ctx context.Context, r InitRequest) error {
	_, invited := f.joiner.Invitation()
	if !invited {
		invited = f.joiner.PollTargets(ctx)
	}
	if invited {
		return engine.Invalidf("Vault is already initialized: a node in retry_join belongs to a cluster; " +
			"unseal this node to join that cluster. To create a separate cluster, remove retry_join and restart this node")
	}
	if address := f.joiner.VaultDataAt(); address != "" {
		return engine.Invalidf("Vault is already initialized: the node at %s is waiting for an import because it has Vault's data. "+
			"Run \"vault operator import -in-place\" there, then unseal this node", address)
	}

	s := f.joiner.Survey(ctx)
	evidence := "the node at " + strings.Join(s.WithData, " and ") + " has data"
	if len(s.WithData) == 0 {
		evidence = "a node in retry_join had data, and does not respond now"
	}

	nodes := f.countNodes(s)
	majorityIsEmpty := s.Empty > nodes/2
	switch {
	case s.DataSeen && r.selfInit:
		return fmt.Errorf("%s, so this node is waiting to join its cluster. Start and unseal that cluster's nodes. "+
			"If most of them are lost, recover the quorum. If all are lost, restart this node", evidence)
	case s.DataSeen && !r.Force:
		return engine.Invalidf("Vault is already initialized: %s. Start and unseal that cluster's nodes, "+
			"then unseal this node to join them. To create a separate cluster instead, add -force", evidence)
	case r.selfInit && !majorityIsEmpty:
		// A person may initialize the first node before the others exist, as with Vault.
		return fmt.Errorf("only %d of %d nodes have confirmed that they are empty, and the others may have data. "+
			"Start them, or remove them from retry_join. Unconfirmed: [%s]", s.Empty, nodes, strings.Join(s.Unknown, "; "))
	}
	return ctx.Err()
}

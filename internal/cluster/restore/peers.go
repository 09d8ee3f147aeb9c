package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/engine"
)

// checkNoData refuses to found a second cluster beside a node that is known to have data.
func checkNoData(s join.Survey) error {
	if len(s.WithData) == 0 {
		return nil
	}
	return engine.Invalidf("the node at %s is already initialized, so a restore here would start a second cluster; nothing was changed. "+
		"Unseal the existing cluster, and this node will join it. "+
		"To go back to a snapshot, restore it on that cluster: docs/operations/backup.md#restore", strings.Join(s.WithData, " and "))
}

var errPeers = errors.New("a peer may have data")

// checkPeers allows a restore from the bucket only if every node has confirmed that it is empty, and reports why not.
// A majority is not enough: the one node that is down may have the only copy of the newest writes.
func (r *Restorer) checkPeers(ctx context.Context) error {
	addresses, hasFixedList := r.config.Joiner.AddressCount()
	wantEmpty := cmp.Or(r.config.Source.Nodes, addresses)

	s := r.config.Joiner.Survey(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}

	var reason string
	var details error
	switch {
	case len(s.WithData) > 0:
		reason = "another node has data. Unseal that node first, then unseal this node to join that node's cluster"
		details = fmt.Errorf("%w: %s is initialized. If that node's cluster has lost its quorum permanently, "+
			"keep its data, which may be newer than the backup, and see docs/operations/nodes.md#recover-from-a-lost-quorum",
			errPeers, strings.Join(s.WithData, " and "))
	case wantEmpty == 0 && !hasFixedList:
		reason = "with auto_join, the restore block must set the nodes parameter"
		details = errPeers
	case s.Empty < wantEmpty:
		reason = fmt.Sprintf("only %d of %d nodes have confirmed that they are empty", s.Empty, wantEmpty)
		details = fmt.Errorf("%w. Start every node, and list each node in a retry_join block. "+
			"If the cluster has fewer nodes now, lower the nodes parameter in the restore block (with Helm, server.ha.replicas). "+
			"Unconfirmed: [%s]", errPeers, strings.Join(s.Unknown, "; "))
	default:
		return nil
	}

	r.progress.setReason(reason, details)
	return details
}

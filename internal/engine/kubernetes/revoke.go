package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
)

// arrivalMargin is how long after the deadline a create may still apply: the API server's timeout, plus 30 s for clock skew.
const arrivalMargin = kube.Timeout + 30*time.Second

// leaseRecord is what a lease stores for its revocation (engine.Lease.Revoke). It is empty for an existing service account.
type leaseRecord struct {
	Objects  []kube.Ref `json:"objects,omitempty"` // in the order of their creation
	Cluster  clusterID  `json:"cluster,omitzero"`
	Mark     string     `json:"mark,omitempty"`     // the value of markLabel on the objects
	Creator  string     `json:"creator,omitempty"`  // the backend that creates them
	Deadline int64      `json:"deadline,omitempty"` // Unix time after which no create is sent
	Imported bool       `json:"imported,omitempty"` // Vault created the objects
}

func (l *leaseRecord) lastArrival() time.Time { return time.Unix(l.Deadline, 0).Add(arrivalMargin) }

// owns reports whether an object with one of the lease's names was created for this lease.
func (l *leaseRecord) owns(m *kube.Metadata) bool {
	if l.Imported {
		return m.Labels[vaultLabel] == vaultLabelValue && m.Labels[markLabel] == ""
	}
	return l.Mark != "" && m.Labels[markLabel] == l.Mark
}

// Revoke implements engine.Revoker. It deletes every object itself, and does not rely on the garbage collector.
func (b *backend) Revoke(ctx context.Context, req *engine.Request, revoke []byte) error {
	var l leaseRecord
	if err := json.Unmarshal(revoke, &l); err != nil {
		return fmt.Errorf("kubernetes: decode the lease: %w", err)
	}
	if len(l.Objects) == 0 {
		return nil
	}

	if l.Imported {
		if _, err := storage.GetJSON(ctx, req.Storage, importedKey, &l.Cluster); err != nil {
			return err
		}
	}
	c, err := b.configuredCluster(ctx, req.Storage)
	if err != nil {
		return err
	}

	pending := b.mayStillCreate(&l) // before the reads: a create could arrive between a read and a later check
	ctx, cancel := context.WithTimeout(ctx, b.timeout)
	defer cancel()
	deleted, err := c.deleteOwned(ctx, &l)
	if err != nil {
		return c.explain(err)
	}

	if len(deleted) == 0 && c.id != l.Cluster {
		serviceAccount := l.Objects[max(len(l.Objects)-2, 0)] // it precedes the binding
		return engine.Errorf(engine.Upstream, "the lease's objects were not found. "+
			"kubernetes_host or the CA has changed, so the objects may be in the previous cluster. Point the config at %s again. "+
			"Alternatively, go to that cluster and delete the %s, its binding and its role, then revoke the lease with -force",
			cmp.Or(l.Cluster.Host, "Vault's cluster"), serviceAccount)
	}
	if pending && !slices.Contains(deleted, l.Objects[len(l.Objects)-1]) { // the last object proves that all creates have arrived
		return engine.Errorf(engine.Unavailable, "Kubernetes may still be creating one of this lease's objects: "+
			"the revocation will be retried, and will complete within about three minutes")
	}
	return nil
}

// deleteOwned deletes the lease's objects, binding first. It continues after an error, because deleting any one revokes access.
func (c *cluster) deleteOwned(ctx context.Context, l *leaseRecord) (deleted []kube.Ref, firstErr error) {
	for _, ref := range slices.Backward(l.Objects) {
		m, err := c.Get(ctx, ref)
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			continue
		}
		if m == nil || !l.owns(m) {
			continue
		}

		if err := c.Delete(ctx, ref, m.UID); err != nil {
			firstErr = cmp.Or(firstErr, err)
		}
		deleted = append(deleted, ref)
	}
	return deleted, firstErr
}

// mayStillCreate reports whether an object of l may still appear. This backend tracks its own requests,
// but another node may have been paused, or have crashed with a request in flight.
func (b *backend) mayStillCreate(l *leaseRecord) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	_, inFlight := b.inFlight[l.Mark]
	mayBeInFlight := inFlight || l.Creator != b.id
	return mayBeInFlight && b.now().Before(l.lastArrival())
}

package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
)

// The cluster CA is replaced in three steps, so that members never stop trusting each other. The active node takes
// a step only when every member, even one that is down, has completed the previous one:
//
//  1. Create a new CA, and trust it in addition to the old one.
//  2. Issue every node a certificate from the new CA.
//  3. Stop trusting the old CA.
//
// The progress is stored, so the next active node continues it.

// nextCAPath holds, inside the barrier, the new CA during step 1.
const nextCAPath = "core/cluster-ca-next"

// maxCAAge is the age at which a CA is replaced.
const maxCAAge = 365 * 24 * time.Hour

// errForeignCA means that the stored CA came from another cluster's snapshot.
var errForeignCA = engine.Errorf(engine.Unavailable, "the cluster CA is being replaced after a restore: try again in a moment")

// CARotator replaces the CA of the cluster port while this node is active.
type CARotator struct {
	node            Node
	rosterMu        *sync.Mutex // Roster.mu
	reports         *peerReports
	wakeMaintenance func() // wakes RunMaintenance
	logger          hclog.Logger
}

// readCA returns nil if there is no CA at path.
func readCA(ctx context.Context, r storage.Reader, path string) (*cluster.CA, error) {
	e, err := r.Get(ctx, path)
	if err != nil {
		return nil, err
	}
	if !e.Exists() {
		return nil, nil
	}
	return cluster.ParseCA(e.Value)
}

// loadIssuingCA returns the issuing CA and the trusted CAs.
func loadIssuingCA(ctx context.Context, m *member.Member) (*cluster.CA, cluster.Trust, error) {
	ca, err := readCA(ctx, m.Barrier, member.CAPath)
	if err != nil {
		return nil, cluster.Trust{}, err
	}

	trust, err := m.TrustedCAs(ctx)
	if err != nil {
		return ca, trust, err
	}
	if ca == nil || !trust.Has(ca.ID()) {
		return ca, trust, errForeignCA
	}
	return ca, trust, nil
}

// caState is the input of stepRotation: the versions of the stored records, and the issuing CA's creation time.
type caState struct {
	issuing, next, trust uint64
	created              time.Time
}

// stepIfChanged calls stepRotation, unless nothing has changed since it was last idle. That avoids reading the CA's key every second.
func (a *CARotator) stepIfChanged(ctx context.Context, m *member.Member, lastIdle *caState) error {
	current := caState{created: lastIdle.created}
	var errs [3]error
	current.issuing, errs[0] = m.Barrier.Version(ctx, member.CAPath)
	current.next, errs[1] = m.Barrier.Version(ctx, nextCAPath)
	current.trust, errs[2] = m.Store.Version(ctx, member.TrustPath)
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}

	isUnchanged := current == *lastIdle
	if isUnchanged && !a.isDue(lastIdle.created) {
		return nil
	}

	st, err := a.stepRotation(ctx, m)
	*lastIdle = caState{} // so that the next call steps again, unless this step was idle
	if err != nil {
		return err
	}

	if st.Phase == "idle" {
		current.created = st.Made
		*lastIdle = current
	}
	return nil
}

// stepRotation starts or advances a CA replacement if one is due, and returns its status.
func (a *CARotator) stepRotation(ctx context.Context, m *member.Member) (sys.ClusterCA, error) {
	a.rosterMu.Lock()
	defer a.rosterMu.Unlock()

	issuing, err := readCA(ctx, m.Barrier, member.CAPath)
	if err != nil {
		return sys.ClusterCA{}, err
	}
	next, err := readCA(ctx, m.Barrier, nextCAPath)
	if err != nil {
		return sys.ClusterCA{}, err
	}
	trust, err := m.TrustedCAs(ctx)
	if err != nil {
		return sys.ClusterCA{}, err
	}

	st := sys.ClusterCA{Trusted: trust.IDs(), WaitingFor: []string{}, Phase: "idle"}
	if issuing != nil {
		st.Issuing = issuing.ID()
		st.Made = issuing.Made()
	}

	if a.needsNewCA(issuing, next, trust) {
		st.Phase = "trusting"
		return st, a.beginRotation(ctx, m, trust)
	}
	if next == nil && len(trust.IDs()) == 1 { // no replacement is in progress
		return st, nil
	}

	st.Phase = "trusting"
	if next == nil {
		st.Phase = "renewing"
	}
	st.WaitingFor, err = a.advanceRotation(ctx, m, issuing, next, trust)
	return st, err
}

// needsNewCA reports whether a replacement must start, or start again.
func (a *CARotator) needsNewCA(issuing, next *cluster.CA, trust cluster.Trust) bool {
	if next != nil {
		return !trust.Has(next.ID()) // interrupted in beginRotation, or restored from a snapshot
	}
	if issuing == nil || !trust.Has(issuing.ID()) { // restored from another cluster
		return true
	}
	return len(trust.IDs()) == 1 && a.isDue(issuing.Made())
}

func (a *CARotator) isDue(created time.Time) bool {
	return isOutdated(created, maxCAAge) && a.node.HasMajorityTime()
}

// advanceRotation takes the next step of a replacement, or returns the nodes that it must wait for.
func (a *CARotator) advanceRotation(
	ctx context.Context, m *member.Member, issuing, next *cluster.CA, trust cluster.Trust,
) (waiting []string, err error) {
	states := a.reports.pollMembers(ctx, m)
	pendingMembers := func(done func(member.PeerState) bool) []string {
		ids := []string{}
		for _, s := range m.Store.Servers() {
			if st, ok := states[s.ID]; !ok || !done(st) {
				ids = append(ids, s.ID)
			}
		}
		sort.Strings(ids)
		return ids
	}

	// Every member must trust the new CA before it issues certificates.
	waiting = pendingMembers(func(p member.PeerState) bool { return p.Trust >= trust.Version })
	switch {
	case len(waiting) > 0:
		return waiting, nil
	case next != nil:
		return waiting, a.promoteCA(ctx, m, next, trust)
	case trust.Issuing() != issuing.ID(): // an active node crashed during promoteCA
		return waiting, a.publishTrust(ctx, m, trust.First(issuing))
	}

	// Every member must have a certificate from the new CA before the old one is dropped.
	waiting = pendingMembers(func(p member.PeerState) bool { return p.Issuer == issuing.ID() })
	if len(waiting) > 0 {
		return waiting, nil
	}

	a.logger.Info("the cluster CA was replaced", "ca", issuing.ID())
	return waiting, a.publishTrust(ctx, m, cluster.Only(issuing))
}

// beginRotation creates a new CA and adds it to the trusted set.
func (a *CARotator) beginRotation(ctx context.Context, m *member.Member, trust cluster.Trust) error {
	next, err := cluster.NewCA()
	if err != nil {
		return err
	}
	text, err := next.Marshal()
	if err != nil {
		return err
	}
	defer text.Zero()

	tx := storage.Begin(m.Barrier)
	tx.Put(nextCAPath, text)
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: store the next CA: %w", err)
	}

	a.logger.Info("replacing the cluster CA", "ca", next.ID())
	return a.publishTrust(ctx, m, trust.Add(next))
}

// promoteCA makes next the issuing CA. Every member must already trust it.
func (a *CARotator) promoteCA(ctx context.Context, m *member.Member, next *cluster.CA, trust cluster.Trust) error {
	text, err := next.Marshal()
	if err != nil {
		return err
	}
	defer text.Zero()

	tx := storage.Begin(m.Barrier)
	tx.Put(member.CAPath, text)
	tx.Delete(nextCAPath)
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: store the issuing CA: %w", err)
	}

	return a.publishTrust(ctx, m, trust.First(next))
}

// publishTrust stores t as the trusted set, and deletes the certificate records of all other CAs.
func (a *CARotator) publishTrust(ctx context.Context, m *member.Member, t cluster.Trust) error {
	tx := storage.Begin(m.Store)
	tx.Put(member.TrustPath, t.PEM())

	for key, err := range m.Store.Keys(ctx, member.RecordPrefix, "") {
		if err != nil {
			return err
		}
		var rec member.Record
		if _, err := storage.GetJSON(ctx, tx, key, &rec); err != nil {
			return err
		}

		kept := slices.DeleteFunc(slices.Clone(rec.Certs), func(c member.Certificate) bool { return !t.Has(c.Issuer) })
		if len(kept) == len(rec.Certs) {
			continue
		}
		rec.Certs = kept
		if err := storage.PutJSON(tx, key, rec); err != nil {
			return err
		}
	}

	for key, err := range m.Store.Keys(ctx, member.RemovedPrefix, "") {
		if err != nil {
			return err
		}
		var r member.Removal
		if _, err := storage.GetJSON(ctx, tx, key, &r); err != nil {
			return err
		}
		if !t.Has(r.Issuer) {
			tx.Delete(key)
		}
	}

	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: publish the trusted CAs: %w", err)
	}
	a.wakeMaintenance()
	return nil
}

// ClusterCA implements sys.Members.
func (a *CARotator) ClusterCA(ctx context.Context) (sys.ClusterCA, error) {
	m, err := a.node.Active()
	if err != nil {
		return sys.ClusterCA{}, err
	}
	if m.Port == nil {
		return sys.ClusterCA{}, ErrAlone
	}
	return a.stepRotation(ctx, m)
}

// RotateClusterCA implements sys.Members.
func (a *CARotator) RotateClusterCA(ctx context.Context) (sys.ClusterCA, error) {
	st, err := a.ClusterCA(ctx)
	if err != nil {
		return st, err
	}
	if st.Phase != "idle" {
		return st, engine.Invalidf("the cluster CA is already being replaced (%s; waiting for: %s): see sys/storage/raft/cluster-ca",
			st.Phase, strings.Join(st.WaitingFor, ", "))
	}

	m, err := a.node.Active()
	if err != nil {
		return st, err
	}

	a.rosterMu.Lock()
	defer a.rosterMu.Unlock()

	trust, err := m.TrustedCAs(ctx)
	if err != nil {
		return st, err
	}
	if err := a.beginRotation(ctx, m, trust); err != nil {
		return st, err
	}

	st.Phase = "trusting"
	return st, nil
}

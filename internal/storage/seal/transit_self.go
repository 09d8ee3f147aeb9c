package seal

import (
	"context"
	"errors"
)

// InstanceQuery is the query string that makes a Strongroom node respond to a decrypt request with its Instance.
// Other servers ignore it. Unlike a header or another path, it passes every proxy that the seal's own requests pass.
const InstanceQuery = "strongroom_instance=true"

// Instance identifies a running node. The ID is random and never stored, so a restored copy of a cluster has other IDs.
type Instance struct {
	ID string `json:"instance_id"`
}

// ErrOwnCluster means that a transit seal's address leads to the cluster that it is meant to unseal.
var ErrOwnCluster = errors.New("the transit seal's address leads to this cluster itself, " +
	"which cannot decrypt anything while it is sealed: use another cluster or another type of seal")

// MemberCheck reports whether an Instance is a member of this node's cluster.
type MemberCheck func(context.Context, Instance) bool

// SetMemberCheck lets a transit seal recognize its own cluster. It has no effect on other seals.
func SetMemberCheck(auto Auto, isMember MemberCheck) {
	switch s := auto.(type) {
	case *Transit:
		s.isMember.Store(&isMember)
	case *Deferred:
		s.mu.Lock()
		defer s.mu.Unlock()

		s.isMember = isMember
		SetMemberCheck(s.auto, isMember)
	}
}

// Check implements Checker. Unwrap keeps working after ErrOwnCluster, so that such a cluster can restart one node at a time.
func (t *Transit) Check(ctx context.Context) error {
	isMember := t.isMember.Load()
	if isMember == nil {
		return nil
	}

	// The request has no ciphertext, because Vault responds to an invalid one with status 500 if the key is RSA.
	var instance Instance
	err := t.call(ctx, t.keyPath("decrypt")+"?"+InstanceQuery, map[string]string{}, &instance)
	if errors.Is(err, ErrUnreachable) || errors.Is(err, ErrTimeout) {
		return err
	}

	// Any other error is from a server that ignored the query, and rejected the request.
	if instance.ID != "" && (*isMember)(ctx, instance) {
		return ErrOwnCluster
	}
	return ctx.Err()
}

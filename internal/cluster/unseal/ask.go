package unseal

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// askPeers asks peers to unseal this node whenever it is sealed, unless it was sealed on purpose. It runs until ctx is done.
func (u *Unsealer) askPeers(ctx context.Context) {
	var lastLogged string
	warnOnce := func(text string, args ...any) {
		if all := fmt.Sprint(text, args); all != lastLogged {
			lastLogged = all
			u.logger.Warn(text, args...)
		}
	}

	backoff := firstPeerBackoff
	var nextAttempt time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-timing.NextTick(pollInterval(u.node.Member())):
		}

		m := u.node.Member()
		switch {
		case m == nil || m.Port == nil:
			continue
		case !m.Barrier.Sealed():
			lastLogged = ""
			backoff = firstPeerBackoff
			nextAttempt = time.Time{}
			continue
		case u.byHand.Load():
			warnOnce("this node was sealed on purpose, so its peers will not unseal it; restart it, or unseal it with key shares")
			continue
		case time.Now().Before(nextAttempt):
			continue
		}

		maxBackoff := maxPeerBackoff
		peer, err := u.unsealByPeers(ctx, m)
		if err != nil && ctx.Err() == nil {
			maxBackoff = maxRefusedBackoff
			warnOnce("failed to unseal this node through a peer; retrying periodically", "peer", peer, "error", err)
		}

		nextAttempt = time.Now().Add(backoff)
		backoff = timing.NextBackoff(backoff, firstPeerBackoff, maxBackoff)
	}
}

// unsealByPeers asks each member once. It returns no error if none is unsealed. peer is the node that err refers to.
func (u *Unsealer) unsealByPeers(ctx context.Context, m *member.Member) (peer string, err error) {
	_, hasSeal, err := m.Seal()
	if err != nil {
		return u.id, err
	}
	if !hasSeal { // still catching up
		return u.id, nil
	}

	for _, s := range m.Store.Servers() {
		if s.ID == u.id {
			continue
		}
		if st, err := m.FetchPeerState(ctx, s.Address); err != nil || st.Sealed {
			continue
		}

		peer = s.ID
		err = u.unsealByPeer(ctx, m, s)
		if err == nil {
			return peer, nil
		}
	}
	return peer, err
}

// unsealByPeer asks peer for the root key, and unseals this node with it.
func (u *Unsealer) unsealByPeer(ctx context.Context, m *member.Member, peer raftstore.Server) error {
	root, err := u.requestRootKey(ctx, m, peer.Address)
	if err != nil {
		return err
	}
	defer root.Zero()

	return u.openWithRoot(ctx, m, root, peer.ID)
}

// requestRootKey asks the node at addr for the root key.
func (u *Unsealer) requestRootKey(ctx context.Context, m *member.Member, addr string) (secret.Bytes, error) {
	token, err := u.peers.Token()
	if err != nil {
		return nil, err
	}

	root, err := unsealRoute.Call(ctx, m, addr, unsealRequest{Token: token, MultiSeal: true})
	return root.Bytes, err
}

// openWithRoot unseals with the root key from peer, unless the node was meanwhile unsealed, or sealed on purpose.
func (u *Unsealer) openWithRoot(ctx context.Context, m *member.Member, root secret.Bytes, peer string) error {
	release, err := u.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	sealings := u.sealings.Load()
	if !m.Barrier.Sealed() || u.byHand.Load() {
		return nil
	}

	if err := u.open(ctx, m, root); err != nil { // nothing is served until the key is verified
		return fmt.Errorf("the root key from the peer does not decrypt this node's data; "+
			"this node may need to catch up with the cluster first: %w", err)
	}
	if u.sealings.Load() != sealings { // sealed on purpose since the check above
		return u.Seal(ctx)
	}

	u.DiscardShares()
	u.logger.Info("unsealed by a peer", "node_id", u.id, "peer", peer)
	return nil
}

package unseal

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/clocktick"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/timing"
)

// askPeers asks peers to unseal this node whenever it is sealed, unless it was sealed on purpose. It runs until ctx is done.
func (u *Unsealer) askPeers(ctx context.Context) {
	var said string
	say := func(text string, args ...any) { // suppresses repeats
		if all := fmt.Sprint(text, args); all != said {
			said = all
			u.logger.Warn(text, args...)
		}
	}

	wait, next := firstAsk, time.Time{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-clocktick.Next(pollInterval(u.node.Member())):
		}

		m := u.node.Member()
		switch {
		case m == nil || m.Port == nil:
			continue
		case !m.Barrier.Sealed():
			said, wait, next = "", firstAsk, time.Time{}
			continue
		case u.byHand.Load():
			say("this node was sealed on purpose, so its peers will not unseal it; restart it, or unseal it with key shares")
			continue
		case time.Now().Before(next):
			continue
		}

		limit := longestAsk
		if peer, err := u.unsealByPeers(ctx, m); err != nil && ctx.Err() == nil {
			limit = longestDenied
			say("failed to unseal this node through a peer; retrying periodically", "peer", peer, "error", err)
		}

		next = time.Now().Add(wait)
		wait = timing.NextBackoff(wait, firstAsk, limit)
	}
}

// unsealByPeers asks each member once. It returns no error if none is unsealed. peer is the node that err refers to.
func (u *Unsealer) unsealByPeers(ctx context.Context, m *member.Member) (peer string, err error) {
	if _, ok, err := m.Seal(); err != nil || !ok { // still catching up
		return u.id, err
	}

	for _, s := range m.Store.Servers() {
		if s.ID == u.id {
			continue
		}
		if st, down := m.FetchPeerState(ctx, s.Address); down != nil || st.Sealed {
			continue
		}

		root, refused := u.askUnseal(ctx, m, s.Address)
		if refused == nil {
			refused = u.openWithRoot(ctx, m, root, s.ID)
			root.Zero()
		}
		if refused == nil {
			return s.ID, nil
		}
		peer, err = s.ID, refused
	}
	return peer, err
}

// askUnseal asks the node at addr for the root key.
func (u *Unsealer) askUnseal(ctx context.Context, m *member.Member, addr string) (secret.Bytes, error) {
	token, err := u.peers.Token()
	if err != nil {
		return nil, err
	}

	root, err := unsealRoute.Call(ctx, m, addr, unsealRequest{Token: token, MultiSeal: true})
	return root.Bytes, err
}

// openWithRoot unseals with the root key from peer, unless the node was meanwhile unsealed, or sealed on purpose.
func (u *Unsealer) openWithRoot(ctx context.Context, m *member.Member, root secret.Bytes, peer string) error {
	end, err := u.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer end()

	seals := u.sealings.Load()
	if !m.Barrier.Sealed() || u.byHand.Load() {
		return nil
	}

	if err := u.open(ctx, m, root); err != nil { // nothing is served until the key is verified
		return fmt.Errorf("the root key from the peer does not decrypt this node's data; this node may need to catch up with the cluster first: %w", err)
	}
	if u.sealings.Load() != seals { // sealed on purpose since the check above
		return u.Seal(ctx)
	}

	u.DiscardShares()
	u.logger.Info("unsealed by a peer", "node_id", u.id, "peer", peer)
	return nil
}

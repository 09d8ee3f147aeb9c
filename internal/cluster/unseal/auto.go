package unseal

import (
	"context"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/beat"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// How often a node that unseals itself looks whether it has to, and how long it
// waits at most between attempts that fail.
const (
	lookAlone    = 250 * time.Millisecond
	longestAlone = 30 * time.Second
)

// lookEvery is how often the node checks whether it can unseal itself: less often while it is unsealed.
func lookEvery(m *member.Member) time.Duration {
	if m != nil && !m.Barrier.Sealed() {
		return time.Second
	}
	return lookAlone
}

// keepUnsealed unseals this node whenever it is sealed, unless somebody sealed it, until
// ctx ends. While this node is active, it has the unseal key wrapped by the seal's
// newest key.
func (u *Unsealer) keepUnsealed(ctx context.Context) {
	var said string
	var next time.Time
	var wait time.Duration
	var renewed *active.Session
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(lookEvery(u.node.Member())):
		}
		if time.Now().Before(next) {
			continue
		}
		s := u.node.Session()
		err := u.unsealAlone(ctx)
		if err == nil && s != nil && s != renewed {
			if err = u.rewrap(ctx); err == nil {
				renewed = s
			}
		}
		if err == nil {
			said, wait, next = "", 0, time.Time{}
			continue
		}
		if ctx.Err() != nil {
			return
		}
		wait = min(max(2*wait, lookAlone), longestAlone)
		next = time.Now().Add(wait)
		if text := err.Error(); text != said { // once, not every time
			said = text
			u.logger.Error("the seal does not do its part; trying again", "seal", u.seals.Type(), "error", err)
		}
	}
}

// unsealAlone opens this node if it is sealed, and by itself may and can be opened.
func (u *Unsealer) unsealAlone(ctx context.Context) error {
	m, seals := u.node.Member(), u.sealings.Load()
	_, invited := u.joiner.Invitation()
	switch {
	case m != nil && (!m.Barrier.Sealed() || u.byHand.Load()):
		return nil
	case m == nil && !invited:
		return nil // no cluster yet
	}
	end, err := u.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer end()
	if u.restore.NeedsKeys() {
		return nil
	}
	m = u.node.Member() // the turn before may have been an init's
	c, ok := seal.Config{}, true
	if m == nil {
		c, _ = u.joiner.Invitation()
	} else if c, ok, err = m.Seal(); err != nil || !ok {
		return err // still catching up
	}
	opener, migrate, err := u.seals.opener(ctx, c)
	if err != nil {
		return err
	}
	if migrate {
		u.sayMigrating(c)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if _, err := u.openWith(ctx, m, opener, nil); err != nil {
		return err
	}
	if u.sealings.Load() != seals { // by somebody, between the look and now
		return u.Seal(ctx)
	}
	return nil
}

// sayMigrating tells the log, once a start, why this node does not unseal itself.
func (u *Unsealer) sayMigrating(c seal.Config) {
	if u.saidMigrating.CompareAndSwap(false, true) {
		u.logger.Warn("entering seal migration mode; this node will not unseal itself: give it the cluster's unseal or recovery keys with \"vault operator unseal -migrate\"", "from", c.Type, "to", u.seals.Type())
	}
}

// rewrap has the unseal key wrapped anew if the seal has got a newer key.
func (u *Unsealer) rewrap(ctx context.Context) error {
	m := u.node.Member()
	tx := storage.Begin(m.Store)
	var c seal.Config
	if ok, err := storage.GetJSON(ctx, tx, member.SealPath, &c); err != nil || !ok || !c.Auto() {
		return err
	}
	opener, migrate, err := u.seals.opener(ctx, c)
	if err != nil || migrate {
		return err
	}
	stale, err := opener.Stale(ctx, c.Sealed)
	if err != nil || !stale {
		return err
	}
	key, err := opener.Unwrap(ctx, c.Sealed)
	if err != nil {
		return err
	}
	defer clear(key)
	if c.Sealed, err = opener.Wrap(ctx, key); err != nil {
		return err
	}
	if err := storage.PutJSON(tx, member.SealPath, c); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: store the unseal key under the seal's newest key: %w", err)
	}
	u.logger.Info("the unseal key is wrapped by the seal's newest key now", "seal", c.Type)
	return nil
}

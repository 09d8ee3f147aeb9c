package gateway

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/password"
	"github.com/strongroom/strongroom/internal/storage"
)

// committer is the engine.Committer of one mount.
type committer struct {
	gateway  *Gateway
	ns, uuid string
}

// errNoMount means that the mount was disabled, or its namespace deleted.
var errNoMount = engine.Errorf(engine.NotFound, "the mount has been disabled")

// Commit implements engine.Committer. It conflicts with changes to the mount table, so nothing is written for a removed mount.
// Events that do emits are published with the commit.
func (d committer) Commit(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error {
	return retry(ctx, func() error {
		tx := storage.Begin(d.gateway.store)
		m, err := d.mount(ctx, tx)
		if err != nil {
			return err
		}

		req := EngineRequest(tx, d.ns, m)
		if err := do(ctx, req); err != nil {
			return err
		}

		if err := d.gateway.announceIn(ctx, tx, d.ns, m, req); err != nil {
			return err
		}
		return tx.Commit(ctx)
	})
}

// mount returns the enabled mount as tx sees it, or errNoMount.
func (d committer) mount(ctx context.Context, tx *storage.Tx) (*mount.Mounted, error) {
	routing, err := d.gateway.places.mounts.Routing(ctx, tx, d.ns)
	if errors.Is(err, mount.ErrNoNamespace) {
		return nil, errNoMount
	}
	if err != nil {
		return nil, err
	}

	m := routing.ByUUID(d.uuid)
	if m == nil {
		return nil, errNoMount
	}
	return m, nil
}

// passwords is the engine.Passwords of a transaction.
type passwords struct {
	tx *storage.Tx
	ns string
}

// Passwords returns the password policies of namespace ns, as tx sees them.
func Passwords(tx *storage.Tx, ns string) engine.Passwords { return passwords{tx, ns} }

// Generate implements engine.Passwords.
func (p passwords) Generate(ctx context.Context, policy string) (string, error) {
	e, err := p.tx.Get(ctx, password.Key(p.ns, policy))
	if err != nil {
		return "", err
	}
	if !e.Exists() { // an old policy's name is stored in lower case
		e, err = p.tx.Get(ctx, password.Key(p.ns, strings.ToLower(policy)))
		if err != nil {
			return "", err
		}
	}
	if !e.Exists() {
		return "", engine.Invalidf("there is no password policy %q: write it at sys/policies/password/%s", policy, policy)
	}

	parsed, err := password.Parse(string(e.Value))
	if err != nil {
		return "", fmt.Errorf("password policy %q: %w", policy, err)
	}

	generated, err := parsed.Generate()
	if err != nil {
		return "", engine.Invalidf("the password policy %q: %v", policy, err)
	}
	return generated, nil
}

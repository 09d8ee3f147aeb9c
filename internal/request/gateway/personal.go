package gateway

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/storage"
)

// SweepPersonal deletes the cubbyhole data of expired and revoked tokens, and returns the number of keys deleted.
func (g *Gateway) SweepPersonal(ctx context.Context) (int, error) {
	return g.places.root.Tokens.SweepCubbyholes(ctx, g.store, func(ns string) ([]string, error) {
		routing, err := g.places.mounts.Routing(ctx, storage.Begin(g.store), ns)
		if errors.Is(err, mount.ErrNoNamespace) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		var prefixes []string
		for _, m := range routing.All() {
			if m.Personal {
				prefixes = append(prefixes, m.Prefix)
			}
		}
		return prefixes, nil
	})
}

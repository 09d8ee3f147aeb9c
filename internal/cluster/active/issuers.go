package active

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/engine/pki"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// ActiveIssuers returns the root namespace's PKI issuers that can sign certificates, and have not been replaced.
func (s *Session) ActiveIssuers(ctx context.Context) (all []doctor.Issuer, err error) {
	routing, err := s.mounts.Routing(ctx, storage.Begin(s.store), namespace.RootID)
	if err != nil {
		return nil, err
	}

	mounts := routing.All()
	for _, path := range slices.Sorted(maps.Keys(mounts)) {
		m := mounts[path]
		issuers, err := pki.ActiveIssuers(ctx, m.Engine, gateway.EngineRequest(storage.Begin(s.store), namespace.RootID, m))
		if err != nil {
			return nil, fmt.Errorf("read the issuers of %s: %w", path, err)
		}

		for _, i := range issuers {
			all = append(all, doctor.Issuer{Mount: path, ID: i.ID, Name: i.Name, Chain: i.Chain})
		}
	}
	return all, nil
}

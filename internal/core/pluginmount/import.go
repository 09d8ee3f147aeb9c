package pluginmount

import (
	"context"
	"encoding/json"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer. The plugin defines the format of its records, so the records are copied unchanged.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	for key, err := range from.Keys("") {
		if err != nil {
			return err
		}

		value, err := from.Get(key)
		if err != nil {
			return err
		}

		err = into.Do(ctx, func(_ context.Context, req *engine.Request) error {
			req.Storage.Put(key, value)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// ImportLease implements mountimport.LeaseImporter.
func (b *backend) ImportLease(l mountimport.Lease) ([]byte, error) {
	internal, err := json.Marshal(l.Internal)
	if err != nil {
		return nil, err
	}

	if b.id.Type == catalog.Auth {
		return json.Marshal(login{
			Path:        l.Path,
			Internal:    internal,
			DisplayName: l.DisplayName,
			Alias:       l.Alias,
			Groups:      l.Groups,
			TTL:         l.TTL,
			MaxTTL:      l.MaxTTL,
			Period:      l.Period,
		})
	}
	return json.Marshal(secret{Path: l.Path, Internal: internal, Data: l.Data, TTL: l.TTL, MaxTTL: l.MaxTTL})
}

package vaultsecret

import (
	"context"
	"maps"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/source"
	"github.com/strongroom/strongroom/internal/operator/staticrole"
	"github.com/strongroom/strongroom/internal/operator/syncer"
	"github.com/strongroom/strongroom/internal/operator/transform"
)

// pathSource is the response for a path source, which can use any engine.
type pathSource struct {
	mapper transform.KeyMapper
	part   v1beta1.VaultSecretPart
	secret *source.Secret
}

// freezeTTLs gives each static role in read the ttl that the target already has. It returns the next status.staticRoles.
func freezeTTLs(
	ctx context.Context, vs *v1beta1.VaultSecret, held syncer.Held, read *gathered,
) (map[string]v1beta1.VaultStaticCredsMetaData, error) {
	var roles map[string]v1beta1.VaultStaticCredsMetaData
	for _, each := range read.pathSources {
		secret := each.secret
		if !staticrole.IsResponse(secret.Data) {
			continue
		}

		earlier, recorded := roles[secret.Path] // two sources may name one path
		if !recorded {
			earlier, recorded = vs.Status.StaticRoles[secret.Path]
		}
		if !recorded && held.Intact { // old statuses lack it
			live, err := held.Live(ctx)
			if err != nil {
				return nil, err
			}
			if live != nil {
				earlier = staticrole.MetadataInSecret(live.Data)
			}
		}
		staticrole.FreezeTTL(secret.Data, earlier)

		keys, err := rename(each.mapper, secret)
		if err != nil {
			return nil, err
		}
		maps.Copy(read.data, keys)
		if each.part.Name != "" {
			read.parts[each.part.Name] = keys
		}

		if roles == nil {
			roles = make(map[string]v1beta1.VaultStaticCredsMetaData)
		}
		roles[secret.Path] = staticrole.Metadata(secret.Data)
	}
	return roles, nil
}

package sys

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mfa"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/identityapi"
	"github.com/strongroom/strongroom/internal/request/mfaapi"
	"github.com/strongroom/strongroom/internal/request/oidcapi"
)

// identityMount is the engine at identity/, which several packages serve.
type identityMount struct {
	routes
	engine.Worker // rotates the OIDC signing keys
	engine.Rescheduler
}

func newIdentityMount(addr string, factors *mfa.Guard) identityMount {
	oidc := oidcapi.New(addr)
	return identityMount{routes{slices.Concat(identityapi.Routes(), oidc.Routes(), mfaapi.New(factors).Routes()), oidc.Recoveries()}, oidc, oidc}
}

// Expire implements engine.Expirer. id is the key of a record, or a prefix if it ends in a slash.
func (identityMount) Expire(ctx context.Context, req *engine.Request, at int64, id string) error {
	if !strings.HasSuffix(id, "/") {
		req.Storage.Delete(id)
		return nil
	}
	const batch = 500
	n := 0
	for key, err := range req.Storage.Keys(ctx, id, "") {
		if err != nil {
			return err
		}
		if n == batch { // the rest is due again at once
			req.Due.Add(at, id)
			break
		}
		req.Storage.Delete(key)
		n++
	}
	return nil
}

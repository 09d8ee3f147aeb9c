package ssh

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Recoveries implements engine.Recoverer.
func (*backend) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"roles": {}, "roles/{role}": {Recover: recoverRole}}
}

// recoverRole removes a recovered CA role from config/zeroaddress, as writeRole does.
func recoverRole(ctx context.Context, req *engine.Request, from engine.Source) (engine.Recovered, error) {
	name := req.Data.String("role")
	result, err := from.CopyEntry(ctx, rolePrefix+name, req, rolePrefix+name)
	if err != nil {
		return result, err
	}
	if !result.Writes() {
		return result, nil
	}

	var r roleListed
	if _, err := storage.GetJSON(ctx, req.Storage, rolePrefix+name, &r); err != nil {
		return result, err
	}
	if r.Type == typeOTP {
		return result, nil
	}
	return result, removeZeroAddressRole(ctx, req.Storage, name)
}

package cubbyhole

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// Recoveries implements engine.Recoverer. In a snapshot too, a token sees only its own data.
func (Cubbyhole) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"{path...}": {Recover: recoverValue, Copies: true}}
}

func recoverValue(ctx context.Context, req *engine.Request, from engine.Source) (engine.Recovered, error) {
	path := req.Data.String("path")
	if err := checkPath(path); err != nil {
		return engine.Recovered{}, err
	}
	return from.CopyEntry(ctx, from.Data.String("path"), req, path)
}

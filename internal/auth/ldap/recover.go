package ldap

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// Recoveries implements engine.Recoverer.
func (m *Method) Recoveries() map[string]engine.Recovery {
	groups, users := m.folders()
	return map[string]engine.Recovery{
		"groups": {}, "groups/{name...}": {Recover: groups.recoverEntry},
		"users": {}, "users/{username...}": {Recover: users.recoverEntry},
	}
}

// recoverEntry normalizes the name separately for the snapshot and the live data, because case_sensitive_names may have changed.
func (f folder) recoverEntry(ctx context.Context, req *engine.Request, from engine.Source) (engine.Recovered, error) {
	oldName, err := f.name(ctx, from.Request)
	if err != nil {
		return engine.Recovered{}, err
	}
	name, err := f.name(ctx, req)
	if err != nil {
		return engine.Recovered{}, err
	}
	return from.CopyEntry(ctx, f.prefix+oldName, req, f.prefix+name)
}

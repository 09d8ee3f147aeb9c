package approle

import (
	"context"
	"uuid"

	"github.com/strongroom/strongroom/internal/engine"
)

// Recoveries implements engine.Recoverer.
func (m *Method) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"role": {}, "role/{role_name}": {Recover: m.recoverRole}}
}

// recoverRole recovers a role's settings, but never a secret ID. A live role keeps its role ID and secret
// IDs. A deleted role gets its role ID back with a new UID, because its old secret IDs may still be stored
// and must stay revoked. Without bind_secret_id the role ID is the credential, so such a role gets a new one.
func (m *Method) recoverRole(ctx context.Context, req *engine.Request, from engine.Source) (engine.Recovered, error) {
	old, live, err := m.roles.LoadBoth(ctx, req, from)
	if err != nil {
		return engine.Recovered{}, err
	}

	r := *old
	r.UID = uuid.NewV4().String()
	r.OldKey = ""
	if live != nil {
		r.UID = live.UID
		r.RoleID = live.RoleID
		r.OldKey = live.OldKey
		r.LocalSecretIDs = live.LocalSecretIDs
	} else if !r.BindSecretID {
		r.RoleID = uuid.NewV4().String()
	}

	result, err := from.Compare(live != nil, live, &r)
	if err != nil {
		return result, err
	}
	if !result.Writes() {
		return result, nil
	}

	wasDeleted := live == nil
	if wasDeleted && r.BindSecretID {
		result.Warnings = []string{"The role was recovered with its role ID, but without its secret IDs. Generate new secret IDs."}
	} else if wasDeleted {
		result.Warnings = []string{"The role has a new role ID. " +
			"This role needs no secret ID, so restoring the old role ID would let anyone who knew that ID log in. " +
			"Read the new ID at " + req.Mount.Path + req.Path + "/role-id."}
	}

	_, err = m.saveRole(ctx, req, live, &r)
	return result, err
}

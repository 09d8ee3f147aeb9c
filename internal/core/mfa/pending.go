package mfa

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/storage"
)

// PendingLife is how long a login waits for its second factor.
const PendingLife = 5 * time.Minute

// Pending is a login that has passed its first factor, and gets its token with the second.
type Pending struct {
	Mount   string       `json:"mount"` // UUID of the auth method
	Path    string       `json:"path"`  // of the login
	Entity  string       `json:"entity"`
	Grant   engine.Grant `json:"grant"`   // what the token will be like
	Expires int64        `json:"expires"` // Unix

	// Challenges is the last question of each method of passkeys, by its ID. It ends with the login, so each has one answer that counts.
	Challenges map[string]passkey.Challenge `json:"asked,omitempty"`
	// Secrets are the TOTP secrets that this login has begun to enrol, by method ID. No other login can use them, and they expire with it.
	Secrets map[string]*secret `json:"secrets,omitempty"`
}

const pendingPrefix = "mfa/login/"

// Put stores p under id, until it is over. req is one of the mount identity/, which ends it.
func (p *Pending) Put(req *engine.Request, id string) error {
	req.Due.Add(p.Expires+1, pendingPrefix+id)
	return storage.PutJSON(req.Storage, pendingPrefix+id, p)
}

// LoadPending returns the login that waits under id in v; nil if there is none.
func LoadPending(ctx context.Context, v storage.View, id string) (*Pending, error) {
	p := new(Pending)
	found, err := storage.GetJSON(ctx, v, pendingPrefix+id, p)
	if err != nil || !found || time.Now().Unix() > p.Expires {
		return nil, err
	}
	return p, nil
}

// DeletePending ends the waiting of a login.
func DeletePending(v storage.View, id string) { v.Delete(pendingPrefix + id) }

package mfa

import (
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
)

// Signed-in users can add and delete their own passkeys. A token must not be enough to add a passkey: the token might have been
// stolen, or issued by a login without MFA. To add a passkey, the user must therefore first authenticate with an existing one. A
// user's last passkey cannot be deleted, because the password alone would then be enough to enrol a new passkey.

// addChallenge holds the challenge for a user who is adding a passkey, and the time when the challenge expires.
type addChallenge struct {
	passkey.Challenge
	Expires int64 `json:"expires"` // Unix
}

type OwnedPasskey struct {
	Method Method
	passkey.Key
}

// EncodedID returns the passkey's ID as it appears in API paths.
func (o *OwnedPasskey) EncodedID() string { return base64.RawURLEncoding.EncodeToString(o.ID) }

// ListPasskeys returns the user's passkeys for all methods.
func (p Person) ListPasskeys(ctx context.Context) ([]OwnedPasskey, error) {
	factors, err := p.factors(ctx)
	var all []OwnedPasskey
	for _, f := range factors {
		if f.ring != nil {
			for _, k := range f.ring.Keys {
				all = append(all, OwnedPasskey{f.method, k})
			}
		}
	}
	return all, err
}

// AddPasskey adds a passkey with the given name for a signed-in user. The browser first authenticates with an existing passkey, then
// creates the new one. The response argument is the browser's response to the last challenge, or "" in the first call. AddPasskey
// returns the next challenge, or nil once the passkey is stored.
func (g *Guard) AddPasskey(ctx context.Context, p Person, m Method, response, name string) (*passkey.Options, error) {
	if len(name) > 64 || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, engine.Invalidf("the name of a passkey must be at most 64 bytes, without line breaks or other control characters")
	}

	f, err := p.passkeys(ctx, m)
	if err != nil {
		return nil, err
	}

	if response == "" {
		if len(f.ring.Keys) >= maxPasskeys {
			return nil, errTooManyPasskeys
		}
		return p.issueAddChallenge(f, false)
	}

	challenge := f.ring.AddChallenge
	if challenge == nil || time.Now().Unix() > challenge.Expires {
		return nil, engine.Invalidf("the passkey registration has no pending challenge: " +
			"each challenge can be used once and expires after 5 minutes. To start again, send a request with only method_id")
	}
	if err := g.verifyPasskeyResponse(p, f, challenge.Challenge, response); err != nil {
		return nil, err
	}
	if !challenge.Registration { // an existing passkey was accepted, so the browser may now create the new one
		return p.issueAddChallenge(f, true)
	}

	f.ring.Keys[len(f.ring.Keys)-1].Name = name // verifyPasskeyResponse has appended the new passkey
	// Set proved, because the registration challenge is sent only after the caller has used an existing passkey.
	return nil, p.enrol(ctx, f, enroller{proved: true})
}

// issueAddChallenge returns the challenge for one step of AddPasskey: using an existing passkey, or creating the new one. It stores
// the challenge in f.
func (p Person) issueAddChallenge(f *factor, create bool) (*passkey.Options, error) {
	options, challenge, err := f.newChallenge(p.Entity.Name, create)
	if err != nil {
		return nil, err
	}

	f.ring.AddChallenge = &addChallenge{*challenge, time.Now().Add(PendingTTL).Unix()}
	return options, f.save(p.Tx)
}

// DeletePasskey deletes one of the user's passkeys. It refuses to delete the user's last passkey for an MFA method.
func (p Person) DeletePasskey(ctx context.Context, o OwnedPasskey) error {
	f, err := p.passkeys(ctx, o.Method)
	if err != nil {
		return err
	}
	if len(f.ring.Keys) < 2 {
		return engine.Invalidf("this is your only passkey for this server: " +
			"add another passkey before you delete this one, or ask an administrator to use admin-destroy")
	}

	f.ring.Keys = slices.DeleteFunc(f.ring.Keys, func(k passkey.Key) bool { return string(k.ID) == string(o.ID) })
	f.ring.AddChallenge = nil // the deleted passkey may have authorized adding another passkey, so cancel any pending addition
	return f.save(p.Tx)
}

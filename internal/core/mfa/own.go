package mfa

import (
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/passkey"
)

// People who are signed in add passkeys and delete them. A token alone, which may be stolen or be of a login without a second factor, must not
// get anybody a passkey for others: who adds one uses one that they have, and the last one stays, because without any a password makes the next.

// addChallenge is a question to who adds a passkey, and until when it counts.
type addChallenge struct {
	passkey.Challenge
	Expires int64 `json:"expires"` // Unix
}

// OwnedPasskey is a passkey of a person.
type OwnedPasskey struct {
	Method Known
	passkey.Key
}

// EncodedID names a passkey in paths.
func (o *OwnedPasskey) EncodedID() string { return base64.RawURLEncoding.EncodeToString(o.ID) }

// ListPasskeys returns the person's passkeys for all methods.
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

// AddPasskey adds a passkey called name for a signed-in person. The browser first uses an existing passkey, then creates the new one.
// answer is its response to the last challenge, or "" to begin. AddPasskey returns the next challenge, or nil once the passkey is stored.
func (g *Guard) AddPasskey(ctx context.Context, p Person, m Known, response, name string) (*passkey.Options, error) {
	if len(name) > 64 || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, engine.Invalidf("the name of a passkey has at most 64 bytes, and no line breaks")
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
		return nil, engine.Invalidf("nobody waits for this answer: send the method_id alone to begin again. An answer counts once, and for 5 minutes")
	}
	if err := g.verifyPasskeyResponse(p, f, challenge.Challenge, response); err != nil {
		return nil, err
	}
	if !challenge.Registration {
		return p.issueAddChallenge(f, true)
	}
	f.ring.Keys[len(f.ring.Keys)-1].Name = name
	// Only the caller who used an existing passkey has received the challenge for a new one.
	return nil, p.enrol(ctx, f, enroller{proved: true})
}

// issueAddChallenge asks the browser to use a passkey or to create one, and stores the challenge in f.
func (p Person) issueAddChallenge(f *factor, create bool) (*passkey.Options, error) {
	options, challenge, err := f.newChallenge(p.Entity.Name, create)
	if err != nil {
		return nil, err
	}
	f.ring.AddChallenge = &addChallenge{*challenge, time.Now().Add(PendingLife).Unix()}
	return options, f.save(p.Tx)
}

// DeletePasskey deletes one of the person's passkeys, unless it is the only one for its method.
func (p Person) DeletePasskey(ctx context.Context, o OwnedPasskey) error {
	f, err := p.passkeys(ctx, o.Method)
	if err != nil {
		return err
	}
	if len(f.ring.Keys) < 2 {
		return engine.Invalidf("this is your only passkey for this server: add another first, or ask an administrator to delete it with admin-destroy")
	}
	f.ring.Keys = slices.DeleteFunc(f.ring.Keys, func(k passkey.Key) bool { return string(k.ID) == string(o.ID) })
	f.ring.AddChallenge = nil // the deleted passkey may have authorized it
	return f.save(p.Tx)
}

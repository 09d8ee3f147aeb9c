package mfa

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
)

type PasskeyConfig struct {
	passkey.RelyingParty
	Name      string `json:"name,omitempty" param:"method_name" help:"Name that logins can use instead of the method's ID."`
	SelfEnrol bool   `json:"enable_self_enrollment" default:"true" help:"Let users create their first passkey when they log in."`
}

// Normalize fills in defaults, and rejects settings that browsers do not support.
func (p *PasskeyConfig) Normalize() error {
	if err := checkName(p.Name); err != nil {
		return err
	}
	if err := p.RelyingParty.Normalize(); err != nil {
		return engine.Invalidf("%v", err)
	}
	return nil
}

// keyring is the stored record of the passkeys that an entity has enrolled in one MFA method.
type keyring struct {
	Keys []passkey.Key `json:"passkeys"`
	// AddChallenge is the latest challenge that was issued for adding a passkey.
	AddChallenge *addChallenge `json:"adding,omitempty"`
	Merged       bool          `json:"merged,omitempty"` // see Person.factor
}

// maxPasskeys applies per user and MFA method.
const maxPasskeys = 20

// passkeys returns the user's factor for the passkey method m. If the user has not enrolled, it returns a factor with no passkeys.
func (p Person) passkeys(ctx context.Context, m Method) (*factor, error) {
	f, err := p.factor(ctx, m)
	if f == nil {
		f = &factor{method: m, owner: p.Entity.ID, ring: new(keyring)}
	}
	return f, err
}

// newChallenge returns a challenge for authenticating with one of f's passkeys, or for creating a passkey. The name argument is the
// account name that the user's device shows.
func (f *factor) newChallenge(name string, create bool) (*passkey.Options, *passkey.Challenge, error) {
	user := passkey.User{ID: f.owner, Name: name, Keys: f.ring.Keys}
	switch {
	case create && len(user.Keys) >= maxPasskeys:
		return nil, nil, errTooManyPasskeys
	case create:
		return f.method.Passkeys.BeginRegistration(user)
	case len(user.Keys) == 0:
		return nil, nil, engine.Errorf(engine.Denied, "login MFA: this user has no passkey for method %s yet", f.method.ID)
	}
	return f.method.Passkeys.BeginLogin(user)
}

// Challenge returns a challenge for using or creating a passkey of method m. The new challenge is recorded in pending, and replaces any
// earlier challenge for m. The caller must store the pending login.
func (p Person) Challenge(
	ctx context.Context, m Method, constraints []Constraint, pending *Pending, create bool,
) (*passkey.Options, error) {
	if create {
		if err := p.mayBeginEnrolment(ctx, m, constraints...); err != nil {
			return nil, err
		}
	} else if !slices.ContainsFunc(constraints, func(n Constraint) bool { return n.option(m.ID) != nil }) {
		return nil, engine.Invalidf("this login does not require MFA method %q", m.ID)
	}

	f, err := p.passkeys(ctx, m)
	if err != nil {
		return nil, err
	}

	options, challenge, err := f.newChallenge(cmp.Or(pending.Grant.Alias, p.Entity.Name), create)
	if err != nil {
		return nil, err
	}

	if pending.Challenges == nil {
		pending.Challenges = map[string]passkey.Challenge{}
	}
	pending.Challenges[m.ID] = *challenge
	return options, nil
}

// verifyPasskeyResponse verifies the browser's response to the given challenge. It updates f with the passkey that the browser used
// or created. An invalid response counts towards the user's lockout.
func (g *Guard) verifyPasskeyResponse(p Person, f *factor, challenge passkey.Challenge, response string) error {
	m := f.method
	name := lockout.Name{Namespace: m.Namespace, Accessor: m.ID, Alias: p.Entity.ID}
	limit := lockout.Config{} // the default threshold and duration
	if g.lockouts.Locked(name, limit) {
		return errTooManyPasskeyFailures
	}

	keys, err := m.Passkeys.Verify(passkey.User{ID: f.owner, Keys: f.ring.Keys}, challenge, response)
	if errors.Is(err, passkey.ErrCloned) {
		return engine.Errorf(engine.Denied, "login MFA: %v: ask an administrator to delete your passkeys with admin-destroy", err)
	}
	if err != nil {
		if locked, lockedBefore := g.lockouts.CountFailure(name, limit); locked || lockedBefore {
			return errTooManyPasskeyFailures
		}
		return engine.Errorf(engine.Denied, "login MFA: the passkey was not accepted: %v", err)
	}
	if allowed := g.lockouts.Passed(name, limit); !allowed {
		return errTooManyPasskeyFailures
	}

	f.ring = &keyring{Keys: keys, Merged: f.ring.Merged} // drops AddChallenge, which is valid only once
	return nil
}

var errTooManyPasskeys = engine.Invalidf("a user can have at most %d passkeys per method: delete one first", maxPasskeys)

var errTooManyPasskeyFailures = engine.Errorf(engine.Denied, "login MFA: too many failed passkey attempts: try again in 15 minutes")

// verifyLoginPasskey checks the browser's response to the login's last challenge for m.
func (g *Guard) verifyLoginPasskey(ctx context.Context, p Person, m Method, response string, pending *Pending, requester enroller) error {
	challenge, challenged := pending.Challenges[m.ID]
	looksLikeJSON := strings.HasPrefix(strings.TrimSpace(response), "{")
	if !challenged || !looksLikeJSON {
		return engine.Errorf(engine.Denied, "login MFA: method %s needs a passkey, not a code: "+
			"sign in to the web UI, or run vault login, which opens a browser", m.ID)
	}

	f, err := p.passkeys(ctx, m)
	if err != nil {
		return err
	}
	if err := g.verifyPasskeyResponse(p, f, challenge, response); err != nil {
		return err
	}

	if challenge.Registration {
		return p.enrol(ctx, f, requester)
	}
	return f.save(p.Tx)
}

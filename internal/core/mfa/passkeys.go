package mfa

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/core/passkey"
)

// Passkeys is a method of passkeys as it is stored.
type Passkeys struct {
	passkey.Site
	Name      string `json:"name,omitempty" param:"method_name" help:"Name that logins can use instead of the method's ID."`
	SelfEnrol bool   `json:"enable_self_enrollment" default:"true" help:"Let users create their first passkey when they log in."`
}

// Settle fills in what was left out, and refuses settings with which browsers have no passkeys.
func (p *Passkeys) Settle() error {
	if err := checkName(p.Name); err != nil {
		return err
	}
	if err := p.Site.Settle(); err != nil {
		return engine.Invalidf("%v", err)
	}
	return nil
}

// keyring is what is stored of an entity's passkeys for a method.
type keyring struct {
	Keys []passkey.Key `json:"passkeys"`
	// Adding is what the browser of who adds a passkey was asked last.
	Adding *adding `json:"adding,omitempty"`
	Merged bool    `json:"merged,omitempty"` // see Person.factor
}

// maxKeys is how many passkeys a person has for a method.
const maxKeys = 20

// passkeys returns the person's factor for the passkey method m. It has no keys if they have not enrolled.
func (p Person) passkeys(ctx context.Context, m Known) (*factor, error) {
	f, err := p.factor(ctx, m)
	return cmp.Or(f, &factor{method: m, owner: p.Entity.ID, ring: new(keyring)}), err
}

// ask returns a challenge to use one of f's passkeys, or to create one. The device shows a new passkey under name.
func (f *factor) ask(name string, create bool) (*passkey.Options, *passkey.Question, error) {
	who := passkey.Person{ID: f.owner, Name: name, Keys: f.ring.Keys}
	switch {
	case create && len(who.Keys) >= maxKeys:
		return nil, nil, errKeys
	case create:
		return f.method.Passkeys.AskNew(who)
	case len(who.Keys) == 0:
		return nil, nil, engine.Errorf(engine.Denied, "login MFA: this person has no passkey for the method %s yet", f.method.ID)
	}
	return f.method.Passkeys.Ask(who)
}

// Challenge asks the browser to use a passkey of the method m, or to create one. It replaces the method's
// previous challenge in the waiting login, which the caller stores.
func (p Person) Challenge(ctx context.Context, m Known, needs []Need, waiting *Pending, create bool) (*passkey.Options, error) {
	if create {
		if err := p.mayBeginEnrolment(ctx, m, needs...); err != nil {
			return nil, err
		}
	} else if !slices.ContainsFunc(needs, func(n Need) bool { return n.option(m.ID) != nil }) {
		return nil, engine.Invalidf("the login needs no passkey of the method %q", m.ID)
	}
	f, err := p.passkeys(ctx, m)
	if err != nil {
		return nil, err
	}
	options, question, err := f.ask(cmp.Or(waiting.Grant.Alias, p.Entity.Name), create)
	if err != nil {
		return nil, err
	}
	if waiting.Asked == nil {
		waiting.Asked = map[string]passkey.Question{}
	}
	waiting.Asked[m.ID] = *question
	return options, nil
}

// checkAnswer verifies the browser's response to q, and updates f: a passkey was used or created. It counts a wrong response against the person.
func (g *Guard) checkAnswer(p Person, f *factor, q passkey.Question, answer string) error {
	m := f.method
	name, limit := lockout.Name{Namespace: m.Namespace, Accessor: m.ID, Alias: p.Entity.ID}, lockout.Config{}
	if g.guesses.Locked(name, limit) {
		return errAnswers
	}
	keys, err := m.Passkeys.Judge(passkey.Person{ID: f.owner, Keys: f.ring.Keys}, q, answer)
	if errors.Is(err, passkey.ErrCopied) {
		return engine.Errorf(engine.Denied, "login MFA: %v: ask an administrator to delete it with admin-destroy", err)
	}
	if err != nil {
		if locked, lockedBefore := g.guesses.CountFailure(name, limit); locked || lockedBefore {
			return errAnswers
		}
		return engine.Errorf(engine.Denied, "login MFA: the passkey was not accepted: %v", err)
	}
	if !g.guesses.Passed(name, limit) {
		return errAnswers
	}
	f.ring = &keyring{Keys: keys, Merged: f.ring.Merged}
	return nil
}

var errKeys = engine.Invalidf("a person has at most %d passkeys for a method: delete one first", maxKeys)

var errAnswers = engine.Errorf(engine.Denied, "login MFA: too many wrong answers for a passkey: try again in 15 minutes")

// verifyLoginPasskey checks the browser's response to the login's last challenge for m.
func (g *Guard) verifyLoginPasskey(ctx context.Context, p Person, m Known, answer string, waiting *Pending, by enroller) error {
	q, ok := waiting.Asked[m.ID]
	if !ok || !strings.HasPrefix(strings.TrimSpace(answer), "{") {
		return engine.Errorf(engine.Denied, "login MFA: the method %s needs a passkey, not a code: sign in to the web UI, or with vault login, which opens a browser", m.ID)
	}
	f, err := p.passkeys(ctx, m)
	if err != nil {
		return err
	}
	if err := g.checkAnswer(p, f, q, answer); err != nil {
		return err
	}
	if q.New {
		return p.enrol(ctx, f, by)
	}
	return f.save(p.Tx)
}

package mfa

import (
	"context"
	"encoding/base32"
	"time"

	"github.com/strongroom/strongroom/engine"
)

// A signed-in person sets up or replaces an authenticator app in two requests. The first stores nothing, so an abandoned
// setup leaves the old app working. The second proves the new secret and an existing factor, and stores both results at once.

// Setup completes the setup of an authenticator app.
type Setup struct {
	Secret string // base32, from ProposeSecret
	Code   string // of Secret
	// CurrentCode proves the person's existing secret for CurrentMethod. To replace an app, that is the app's own method.
	CurrentMethod, CurrentCode string
	LoggedIn                   time.Time // when the caller's token was issued
}

// maxLoginAge limits the first enrolment, for which a token stands in for the password.
const maxLoginAge = 15 * time.Minute

var errAdminEnrols = engine.Errorf(engine.Denied, "this MFA method does not allow self-enrolment: ask an administrator to set up or replace your authenticator app")

// ProposeSecret generates a secret for the TOTP method m, and does not store it.
func (p Person) ProposeSecret(ctx context.Context, m Known) (*Enrolment, error) {
	if !m.SelfEnrol {
		return nil, errAdminEnrols
	}
	replaces, err := p.HasFactor(ctx, m)
	if err != nil {
		return nil, err
	}
	name := p.Entity.Name
	if replaces { // some apps overwrite an entry of the same name, and its code is still needed
		name += time.Now().UTC().Format(" (2006-01-02 15.04.05)")
	}
	_, enrolment, err := newSecret(m, name)
	return enrolment, err
}

// SetUpAuthenticator stores the person's secret for the TOTP method m, and replaces any that they have.
func (g *Guard) SetUpAuthenticator(ctx context.Context, p Person, m Known, setup Setup) error {
	if !m.SelfEnrol {
		return errAdminEnrols
	}
	encoding := base32.StdEncoding.WithPadding(base32.NoPadding)
	key, err := encoding.DecodeString(setup.Secret)
	if err != nil || int64(len(key)) != m.TOTP.KeySize || encoding.EncodeToString(key) != setup.Secret {
		return engine.Invalidf("secret must be %d bytes in base32: send the request without it to get one", m.TOTP.KeySize)
	}
	// The caller knows this secret, so a wrong code is a typo and not a guess.
	s := m.TOTP.secretRecord(setup.Secret)
	if s.LastStep = s.match(setup.Code, time.Now()); s.LastStep == 0 {
		return engine.Invalidf("code is invalid or has expired: enter the code that the new app shows now")
	}
	proved, err := g.verifyCurrentCode(ctx, p, m, setup)
	if err != nil {
		return err
	}
	if proved {
		p.Reset(m) // the old secret may be stored under the ID of a merged entity
	} else if err := p.mayEnrol(ctx, m, enroller{}); err != nil {
		return err
	} else if time.Since(setup.LoggedIn) > maxLoginAge {
		return engine.Errorf(engine.Denied, "your first second factor needs a login in the last 15 minutes: sign in again, then set up the app")
	}
	return p.enrol(ctx, &factor{method: m, owner: p.Entity.ID, secret: s}, enroller{proved: proved})
}

// verifyCurrentCode checks the code of an existing app. Only an app's own code replaces it: two enforcements may require two factors.
func (g *Guard) verifyCurrentCode(ctx context.Context, p Person, m Known, setup Setup) (proved bool, _ error) {
	factors, err := p.factors(ctx)
	if err != nil {
		return false, err
	}
	var proof *factor
	for _, f := range factors {
		if f.method.ID == m.ID {
			proof = f
			break
		}
		if f.secret != nil && f.method.ID == setup.CurrentMethod {
			proof = f
		}
	}
	if proof == nil {
		return false, nil
	}
	if setup.CurrentCode == "" {
		return false, engine.Invalidf("current_code is required: enter the code that your current app shows")
	}
	if proof.secret.Key == setup.Secret {
		return false, engine.Invalidf("secret is in use already: send the request without it to get a new one")
	}
	return true, g.useCode(p, proof, setup.CurrentCode)
}

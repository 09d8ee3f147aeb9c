package mfa

import (
	"context"
	"encoding/base32"
	"time"

	"github.com/strongroom/strongroom/engine"
)

// A signed-in user sets up or replaces an authenticator app in two requests. The first stores nothing, so the old app keeps
// working if the setup is abandoned. The second verifies a code for the new secret, and a code from an existing app if the user
// has one. It then atomically stores the new secret and marks the codes as used.

// Setup holds the parameters that complete the setup of an authenticator app.
type Setup struct {
	Secret string // base32, from ProposeSecret
	Code   string // current code for Secret
	// CurrentCode is a code from the user's existing app for CurrentMethod. When the user replaces an app, CurrentMethod is
	// ignored, and the code must come from the app being replaced.
	CurrentMethod, CurrentCode string
	LoggedIn                   time.Time // when the caller's token was issued
}

// maxLoginAge is the maximum age of the caller's token in a first enrolment. The token is then the only proof that the caller knows
// the password.
const maxLoginAge = 15 * time.Minute

var errAdminEnrols = engine.Errorf(engine.Denied, "this MFA method does not allow self-enrolment: ask an administrator to set up or replace your authenticator app")

// ProposeSecret generates a secret for the TOTP method m, and does not store it.
func (p Person) ProposeSecret(ctx context.Context, m Method) (*Enrolment, error) {
	if !m.SelfEnrol {
		return nil, errAdminEnrols
	}
	replaces, err := p.HasFactor(ctx, m)
	if err != nil {
		return nil, err
	}
	name := p.Entity.Name
	if replaces { // some apps overwrite an entry with the same name, but the old entry's code is still needed
		name += time.Now().UTC().Format(" (2006-01-02 15.04.05)")
	}
	_, enrolment, err := newSecret(m, name)
	return enrolment, err
}

// SetUpAuthenticator stores the user's secret for the TOTP method m, replacing any existing secret.
func (g *Guard) SetUpAuthenticator(ctx context.Context, p Person, m Method, setup Setup) error {
	if !m.SelfEnrol {
		return errAdminEnrols
	}
	encoding := base32.StdEncoding.WithPadding(base32.NoPadding)
	key, err := encoding.DecodeString(setup.Secret)
	if err != nil || int64(len(key)) != m.TOTP.KeySize || encoding.EncodeToString(key) != setup.Secret {
		return engine.Invalidf("secret must be %d bytes in base32: omit it to have one generated", m.TOTP.KeySize)
	}
	// The caller knows this secret, so a wrong code is only a typo. It does not count towards the lockout.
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
		return engine.Errorf(engine.Denied, "to set up MFA for the first time, you must have signed in within the last 15 minutes: sign in again, then set up the app")
	}
	return p.enrol(ctx, &factor{method: m, owner: p.Entity.ID, secret: s}, enroller{proved: proved})
}

// verifyCurrentCode checks the code from an existing app. Replacing an app requires a code from that same app, because two
// enforcements may require two separate factors. One factor must not be enough to replace the other.
func (g *Guard) verifyCurrentCode(ctx context.Context, p Person, m Method, setup Setup) (proved bool, _ error) {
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
		return false, engine.Invalidf("secret is already in use by your current app: omit it to have a new one generated")
	}
	return true, g.useCode(p, proof, setup.CurrentCode)
}

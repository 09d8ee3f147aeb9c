package mfa

import (
	"context"
	"encoding/base32"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// A signed-in user sets up or replaces an authenticator app in two requests. The first request stores nothing, so the old app keeps
// working if the setup is abandoned. The second request verifies a code for the new secret. If the user already has an app, the
// request also verifies a code from that app. Finally, the request stores the new secret and marks the codes as used, in one
// transaction.

// Setup holds the parameters that complete the setup of an authenticator app.
type Setup struct {
	Secret string // base32, from ProposeSecret
	Code   string // the code that the new app generates from Secret
	// CurrentCode is a code from the user's existing app, and CurrentMethod is the ID of that app's MFA method. When the user
	// replaces an app, CurrentMethod is ignored, and the code must come from the app being replaced.
	CurrentMethod, CurrentCode string
	LoggedIn                   time.Time // when the caller's token was issued
}

// maxLoginAge is how old the caller's token may be when the user first enrols in MFA. At that point, the token is the only proof that the
// caller knows the password.
const maxLoginAge = 15 * time.Minute

var errAdminEnrols = engine.Errorf(engine.Denied,
	"this MFA method does not allow self-enrolment: ask an administrator to set up or replace your authenticator app")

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
	if replaces { // use a new name: some apps overwrite an entry that has the same name, and the user still needs a code from the old entry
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
		return engine.Invalidf("secret must be %d bytes, encoded in base32; omit it to have one generated", m.TOTP.KeySize)
	}

	// The caller supplied this secret, so a wrong code is a typo and not a guess. The wrong code does not count towards the lockout.
	s := m.TOTP.secretRecord(setup.Secret)
	s.LastStep = s.match(setup.Code, time.Now())
	if s.LastStep == 0 {
		return engine.Invalidf("code is invalid or has expired: enter the code that the new app shows now")
	}

	proved, err := g.verifyCurrentCode(ctx, p, m, setup)
	if err != nil {
		return err
	}
	if proved {
		p.Reset(m) // also deletes an old secret that is stored under the ID of a merged entity
	} else {
		if err := p.mayEnrol(ctx, m, enroller{}); err != nil {
			return err
		}
		if time.Since(setup.LoggedIn) > maxLoginAge {
			return engine.Errorf(engine.Denied, "to set up MFA for the first time, you must have signed in within the last 15 minutes: "+
				"sign in again, then set up the app")
		}
	}

	return p.enrol(ctx, &factor{method: m, owner: p.Entity.ID, secret: s}, enroller{proved: proved})
}

// verifyCurrentCode checks the code from an existing app. To replace an app, the user must enter a code from that same app. Two
// enforcements may require two separate factors, so one factor must not be enough to replace the other.
func (g *Guard) verifyCurrentCode(ctx context.Context, p Person, m Method, setup Setup) (proved bool, _ error) {
	factors, err := p.factors(ctx)
	if err != nil {
		return false, err
	}

	var proof *factor
	for _, f := range factors {
		if f.method.ID == m.ID { // the app being replaced takes precedence over CurrentMethod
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
		return false, engine.Invalidf("current_code is required: enter the code from your current authenticator app")
	}
	if proof.secret.Key == setup.Secret {
		return false, engine.Invalidf("secret: the value is the same as your current app's secret; " +
			"omit this parameter to have a new secret generated")
	}

	err = g.useCode(p, proof, setup.CurrentCode)
	return true, err
}

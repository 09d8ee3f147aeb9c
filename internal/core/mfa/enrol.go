package mfa

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
)

// enroller describes the caller who wants to add a factor for a user. The zero value is a caller with only that user's token, which a
// password alone may have obtained.
type enroller struct {
	admin       bool         // a policy lets the caller enrol any entity
	proved      bool         // the caller has just verified one of the user's factors
	login       bool         // the caller has a pending login instead of a token
	constraints []Constraint // the MFA constraints that the pending login must satisfy
}

var (
	errNoSelfEnrol = engine.Errorf(engine.Denied, "login MFA: this login does not offer self-enrolment in this method: "+
		"set enable_self_enrollment on the method, or ask an administrator")
	errAlreadyEnrolled = engine.Errorf(engine.Denied, "login MFA: this user already has a second factor that this login accepts: "+
		"an administrator can delete that factor with admin-destroy")
)

// mayEnrol is the only function that decides who may add a factor (ADR 29). It returns nil, a denial, or a storage error.
//
// A password can be stolen. The password alone is therefore enough only for adding a user's first factor. This rule considers
// every factor that the user has. It must not depend on which enforcements exist, or on which ones apply to this login.
func (p Person) mayEnrol(ctx context.Context, m Method, requester enroller) error {
	if requester.admin {
		return nil
	}

	if requester.login {
		var offered, needed bool
		for _, constraint := range requester.constraints {
			if constraint.option(m.ID) != nil {
				offered = true
				needed = needed || !constraint.enrolled()
			}
		}

		if !m.SelfEnrol || !offered {
			return errNoSelfEnrol
		}
		if !needed {
			return errAlreadyEnrolled
		}
	}

	if requester.proved {
		return nil
	}

	enrolled, err := p.EnrolledMethods(ctx)
	if err != nil {
		return err
	}
	if len(enrolled) == 0 {
		return nil
	}
	return engine.Errorf(engine.Denied, "login MFA: this user already has a second factor (method %s): "+
		"to add another, verify the existing factor in the same request, or ask an administrator", methodIDs(enrolled))
}

// enrol stores a factor that has a new secret or passkey. It calls mayEnrol in the same transaction, so the check sees any factor that
// the user gained after this enrolment started.
func (p Person) enrol(ctx context.Context, f *factor, requester enroller) error {
	if err := p.mayEnrol(ctx, f.method, requester); err != nil {
		return err
	}

	p.Tx.MarkEssential() // logins do not normally trigger a backup, but a new factor should
	return f.save(p.Tx)
}

// mayBeginEnrolment checks whether the user of a pending login could enrol in m. It assumes that a user who already has
// a factor will also verify that factor.
func (p Person) mayBeginEnrolment(ctx context.Context, m Method, constraints ...Constraint) error {
	return p.mayEnrol(ctx, m, enroller{login: true, constraints: constraints, proved: true})
}

package mfa

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/engine"
)

// enroller describes the caller who wants to add a factor for a user. The zero value means that the caller has the user's own
// token. The password alone may have been enough to get that token.
type enroller struct {
	admin       bool         // a policy lets the caller enrol any entity
	proved      bool         // the caller has just verified one of the user's factors
	login       bool         // the caller has a pending login instead of a token
	constraints []Constraint // requirements of the pending login
}

var (
	errNoSelfEnrol     = engine.Errorf(engine.Denied, "login MFA: self-enrolment in this method is not allowed for this login: set enable_self_enrollment on the method, or ask an administrator")
	errAlreadyEnrolled = engine.Errorf(engine.Denied, "login MFA: this user already has a second factor for this login: an administrator can delete that factor with admin-destroy")
)

// mayEnrol is the only function that decides who may add a factor (ADR 29). It returns nil, a denial, or a storage error.
//
// The password may be stolen, so the password alone is enough only to add a user's first factor. The rule considers all of the
// user's factors. It must not depend on which enforcements exist or apply to this login.
func (p Person) mayEnrol(ctx context.Context, m Method, requester enroller) error {
	if requester.admin {
		return nil
	}
	if requester.login {
		offering := slices.DeleteFunc(slices.Clone(requester.constraints), func(n Constraint) bool { return n.option(m.ID) == nil })
		if !m.SelfEnrol || len(offering) == 0 {
			return errNoSelfEnrol
		}
		if !slices.ContainsFunc(offering, func(n Constraint) bool { return !n.enrolled() }) {
			return errAlreadyEnrolled
		}
	}
	if requester.proved {
		return nil
	}
	enrolled, err := p.EnrolledMethods(ctx)
	if err != nil || len(enrolled) == 0 {
		return err
	}
	return engine.Errorf(engine.Denied, "login MFA: this user already has a second factor (method %s): to add another, verify the existing one in the same request, or ask an administrator", methodIDs(enrolled))
}

// enrol stores a factor with a new secret or passkey. It calls mayEnrol in the same transaction, so the decision cannot be stale.
// A first enrolment can therefore fail at this point, if the user has added another factor since the enrolment started.
func (p Person) enrol(ctx context.Context, f *factor, requester enroller) error {
	if err := p.mayEnrol(ctx, f.method, requester); err != nil {
		return err
	}
	p.Tx.MarkEssential() // the request may be a login, whose writes are not essential by default
	return f.save(p.Tx)
}

// mayBeginEnrolment checks whether a pending login could enrol in m, assuming that the login also verifies the user's existing
// factor.
func (p Person) mayBeginEnrolment(ctx context.Context, m Method, constraints ...Constraint) error {
	return p.mayEnrol(ctx, m, enroller{login: true, constraints: constraints, proved: true})
}

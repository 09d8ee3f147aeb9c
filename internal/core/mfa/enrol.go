package mfa

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/engine"
)

// enroller describes who asks to add a factor to a person. The zero value is the person's own token, which may come from the password alone.
type enroller struct {
	admin  bool   // a policy lets the caller enrol any entity
	proved bool   // the caller has just proved one of the person's factors
	login  bool   // the caller has no token, only a waiting login
	needs  []Need // of that login
}

var (
	errNoSelfEnrol     = engine.Errorf(engine.Denied, "login MFA: self-enrolment in this method is not allowed for this login: set its enable_self_enrollment, or ask an administrator")
	errAlreadyEnrolled = engine.Errorf(engine.Denied, "login MFA: this person has a second factor for this login already: an administrator can delete it with admin-destroy")
)

// mayEnrol is the only function that decides who may add a factor (ADR 29). It returns nil, a denial, or a storage error.
//
// The password may be stolen, so it is enough only for a person's first factor. The rule looks at all of the person's factors:
// it must not depend on which enforcements exist or apply to this login.
func (p Person) mayEnrol(ctx context.Context, m Known, requester enroller) error {
	if requester.admin {
		return nil
	}
	if requester.login {
		offering := slices.DeleteFunc(slices.Clone(requester.needs), func(n Need) bool { return n.option(m.ID) == nil })
		if !m.SelfEnrol || len(offering) == 0 {
			return errNoSelfEnrol
		}
		if !slices.ContainsFunc(offering, func(n Need) bool { return !n.enrolled() }) {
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
	return engine.Errorf(engine.Denied, "login MFA: this person has a second factor already, for the method %s: prove it in the same request to add another, or ask an administrator", methodIDs(enrolled))
}

// enrol stores a factor with a new secret or passkey. It asks mayEnrol in the transaction of the write, so the answer
// cannot be stale: an enrolment that was allowed when it began fails if the person has enrolled since.
func (p Person) enrol(ctx context.Context, f *factor, requester enroller) error {
	if err := p.mayEnrol(ctx, f.method, requester); err != nil {
		return err
	}
	p.Tx.MarkEssential() // it may be part of a login
	return f.save(p.Tx)
}

// mayBeginEnrolment checks whether a waiting login could enrol in m, provided that it also proves any factor that the person has.
func (p Person) mayBeginEnrolment(ctx context.Context, m Known, needs ...Need) error {
	return p.mayEnrol(ctx, m, enroller{login: true, needs: needs, proved: true})
}

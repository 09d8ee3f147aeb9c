package mfa

import (
	"cmp"
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// Login describes a login attempt that has passed the first factor.
type Login struct {
	Accessor, Type string           // accessor and type of the auth method
	Caller         *identity.Caller // nil if the auth method does not identify callers
}

// appliesTo reports whether e lists the login's accessor, auth method type or entity, or one of its groups. It also returns true if
// a listed entity has been merged into the login's entity.
func (e *Enforcement) appliesTo(l Login) bool {
	if slices.Contains(e.Accessors, l.Accessor) || slices.Contains(e.Types, l.Type) {
		return true
	}
	if l.Caller == nil {
		return false
	}

	listsEntity := func(id string) bool { return slices.Contains(e.Entities, id) }
	listsGroup := func(g *identity.Group) bool { return slices.Contains(e.Groups, g.ID) }
	return listsEntity(l.Caller.Entity.ID) ||
		slices.ContainsFunc(l.Caller.Entity.Merged, listsEntity) ||
		slices.ContainsFunc(l.Caller.Groups, listsGroup)
}

// Constraint requires a login to pass MFA. The user satisfies the constraint by passing any one of the options.
type Constraint struct {
	Name, Namespace string   // name and namespace of the enforcement
	Options         []Option // options that the user can use come first
}

// Option is a method that can satisfy a Constraint.
type Option struct {
	Method
	Enrolled bool // the user has a factor for the method
	CanEnrol bool // the user can enrol in the method during this login
}

// existingFactor names the constraint that requires the user to authenticate with an existing factor before enrolling a new one.
// This name contains a space, so it cannot collide with an enforcement's name.
const existingFactor = "existing factor"

func (n Constraint) option(method string) *Option {
	if i := slices.IndexFunc(n.Options, func(o Option) bool { return o.ID == method }); i >= 0 {
		return &n.Options[i]
	}
	return nil
}

func (n Constraint) enrolled() bool {
	return slices.ContainsFunc(n.Options, func(o Option) bool { return o.Enrolled })
}

func (n Constraint) canEnrol() bool {
	return slices.ContainsFunc(n.Options, func(o Option) bool { return o.CanEnrol })
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// Constraints returns the MFA constraints that l must satisfy, starting with those that an existing factor can satisfy. namespaces lists
// the IDs of the login's namespace and its ancestors, whose enforcements all apply.
func (g *Guard) Constraints(ctx context.Context, tx *storage.Tx, namespaces []string, l Login) ([]Constraint, error) {
	var constraints []Constraint
	for _, ns := range namespaces {
		all, err := g.Enforcements(ctx, tx, ns)
		if err != nil {
			return nil, err
		}

		for _, e := range all {
			if !e.appliesTo(l) {
				continue
			}
			if l.Caller == nil {
				return nil, engine.Errorf(engine.Denied,
					"login MFA: the enforcement %q requires a second factor, but the auth method does not identify the user", e.Name)
			}

			n, err := Person{tx, namespaces, l.Caller.Entity}.constraint(ctx, ns, e)
			if err != nil {
				return nil, err
			}
			constraints = append(constraints, n) // keep n even if it offers no MFA method: the login then cannot satisfy it
		}
	}

	slices.SortStableFunc(constraints, func(a, b Constraint) int { return trueFirst(a.enrolled(), b.enrolled()) })
	usesExistingFactor := slices.ContainsFunc(constraints, Constraint.enrolled)
	offersEnrolment := slices.ContainsFunc(constraints, Constraint.canEnrol)
	if usesExistingFactor || !offersEnrolment {
		return constraints, nil
	}

	// The user has to enrol a new factor. If the user already has a factor, mayEnrol requires the user to verify that factor, even
	// if no enforcement uses it. Add a constraint, so that clients prompt for the existing factor.
	enrolled, err := Person{tx, namespaces, l.Caller.Entity}.EnrolledMethods(ctx)
	if err != nil {
		return constraints, err
	}
	if len(enrolled) == 0 {
		return constraints, nil
	}

	existing := Constraint{Name: existingFactor}
	for _, m := range enrolled {
		existing.Options = append(existing.Options, Option{Method: m, Enrolled: true})
	}
	return slices.Insert(constraints, 0, existing), nil
}

// constraint returns the constraint that enforcement e of namespace ns puts on the user.
func (p Person) constraint(ctx context.Context, ns string, e Enforcement) (Constraint, error) {
	n := Constraint{Name: e.Name, Namespace: ns}
	for _, id := range e.Methods {
		m, err := FindMethod(ctx, p.Tx, p.Namespaces, id)
		if err != nil {
			return n, err
		}
		if m == nil {
			continue
		}

		has, err := p.HasFactor(ctx, *m)
		if err != nil {
			return n, err
		}
		n.Options = append(n.Options, Option{Method: *m, Enrolled: has})
	}

	for i, o := range n.Options {
		err := p.mayBeginEnrolment(ctx, o.Method, n)
		if err != nil && engine.KindOf(err) != engine.Denied {
			return n, err
		}
		n.Options[i].CanEnrol = err == nil
	}

	slices.SortStableFunc(n.Options, func(a, b Option) int {
		return cmp.Or(trueFirst(a.Enrolled, b.Enrolled), trueFirst(a.CanEnrol, b.CanEnrol))
	})
	return n, nil
}

// Check returns nil if the codes satisfy all constraints. The constraints must come from a call to Constraints in the same
// transaction. Check marks accepted codes as used, and completes the enrolments that those codes confirm. The pending argument is nil
// if the codes were sent in the login request itself. After an error, the caller must discard the transaction.
func (g *Guard) Check(ctx context.Context, p Person, constraints []Constraint, codes Codes, pending *Pending) error {
	pending = cmp.Or(pending, &Pending{})
	passedMethods := map[string]bool{}
	for _, constraint := range constraints {
		if slices.ContainsFunc(constraint.Options, func(o Option) bool { return passedMethods[o.ID] }) {
			continue
		}

		// The list starts with the constraints that an existing factor can satisfy, so they are verified before any enrolment completes.
		requester := enroller{login: true, constraints: constraints, proved: len(passedMethods) > 0}
		id, err := satisfy(constraint, codes, func(m Method, code string) error {
			if m.Passkeys != nil {
				return g.verifyLoginPasskey(ctx, p, m, code, pending, requester)
			}
			return g.verifyLoginCode(ctx, p, m, code, pending, requester)
		})
		if err != nil {
			return err
		}
		passedMethods[id] = true
	}
	return nil
}

// satisfy calls verify for each option in n, skipping options that the client sent no code for. It returns the ID of the first option
// whose code is accepted. If no code is accepted, it returns the first denial.
func satisfy(n Constraint, codes Codes, verify func(m Method, code string) error) (string, error) {
	var denial error
	for _, o := range n.Options {
		code, ok := codes.forMethod(o.Method)
		if !ok {
			continue
		}

		err := verify(o.Method, code)
		if err == nil {
			return o.ID, nil
		}
		if engine.KindOf(err) != engine.Denied {
			return o.ID, err
		}
		denial = cmp.Or(denial, err)
	}

	switch {
	case denial != nil:
		return "", denial
	case n.Name == existingFactor:
		return "", engine.Errorf(engine.Denied, "login MFA: this user already has a second factor (method %s): "+
			"to add another, verify the existing factor in the same request", n.Options[0].ID)
	}
	return "", engine.Errorf(engine.Denied, "login MFA: a code is missing for the enforcement %q", n.Name)
}

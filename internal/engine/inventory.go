package engine

import (
	"context"
	"iter"
)

// SecretLister is implemented by an engine that stores secrets by name.
type SecretLister interface {
	// SecretNames yields the names that start with prefix, in order. req has only Storage, Mount and Namespace.
	SecretNames(ctx context.Context, req *Request, prefix string) iter.Seq2[string, error]
}

// RoleLister is implemented by an auth method that can report which policies its logins get.
type RoleLister interface {
	// VisitRoles calls visit for each role, and stops at the first error. req has only Storage, Mount and Namespace.
	VisitRoles(ctx context.Context, req *Request, visit func(Role) error) error
}

// Role is any record of an auth method that assigns policies: a role, a user, a team, or the configuration.
type Role struct {
	Path            string // below the mount, such as "role/app"
	Name            string
	Policies        []string
	NoDefaultPolicy bool
	// LeavesTTLToMount is set if only the mount's TTLs limit the lifetime of the role's tokens.
	LeavesTTLToMount bool
	// Alias is set if every login gets this entity alias. It is never shown, because an AppRole alias is a credential.
	Alias string
	// Login describes what a login adds to the caller's identity. If it is nil, a login may add anything.
	Login *Login
	// Wildcards names the parameters that are set to "*", and so restrict nothing.
	Wildcards []string
	// Subjects describes who can log in with this role and get the alias. It returns false if nobody can.
	// If Subjects is nil, any alias is possible.
	Subjects func(Alias) ([]string, bool)
}

// Login is what a role's logins store on the caller's alias. auth.DescribeLogin derives it from the method's login code.
type Login struct {
	Metadata       map[string]string // the values that are the same for every login
	VariableKeys   []string          // the metadata keys whose values are known only at login
	Sources        map[string]string // the source of a variable key, such as a claim, if the role chooses it
	AnyKey         bool              // a login can also add any other metadata key
	CustomMetadata map[string]string // of an alias that the login creates
	Groups         bool              // a login names the caller's external groups
}

// Alias is what is known about an entity alias. An empty name or a missing key is unknown, and matches any value.
type Alias struct {
	Name     string
	Metadata map[string]string
}

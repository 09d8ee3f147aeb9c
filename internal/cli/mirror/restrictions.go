package mirror

import (
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/ryanuber/go-glob"
)

// restrictions are those of the old server that the new one lacks. Whatever they restrict is withheld.
// Each value is a cause, worded to follow "because".
type restrictions struct {
	all        string            // of every login in the namespace
	policies   map[string]string // by name
	methods    map[string]string // by type or old accessor of an auth method
	identities map[string]string // by old ID of an entity or a group
}

func newRestrictions() *restrictions {
	return &restrictions{policies: map[string]string{}, methods: map[string]string{}, identities: map[string]string{}}
}

// ofPolicies returns the cause if an object assigns a policy that was not copied.
// Any policy can restrict: its exact path takes precedence over another policy's wildcard.
func (s *restrictions) ofPolicies(data map[string]any) string {
	for _, field := range []string{"policies", "token_policies", "allowed_policies"} {
		for _, name := range texts(data[field]) {
			if cause := s.policies[strings.ToLower(name)]; cause != "" {
				return cause
			}
		}
	}
	for _, pattern := range texts(data["allowed_policies_glob"]) {
		for name, cause := range s.policies {
			if glob.Glob(pattern, name) {
				return cause
			}
		}
	}
	return ""
}

// accessCopy copies the policies of a namespace, and finds the restrictions that cannot be copied.
type accessCopy struct{ *realm }

// sentinel restricts all logins if the old server has Sentinel policies, which only Vault Enterprise has.
func (r accessCopy) sentinel(ctx context.Context) error {
	for _, at := range []string{"sys/policies/egp", "sys/policies/rgp"} {
		names, err := list(ctx, r.from, at)
		if broken(err) {
			return err
		}
		for _, name := range names {
			r.alert(at+"/"+name, "not copied: the new server has no Sentinel policies")
			r.missing.all = "Sentinel policies are not copied"
		}
	}
	return nil
}

// identityID matches what names an entity or a group by its ID.
var identityID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|identity\.(entity\.id\b|groups\.names\.[^}]*\.id\b)`)

// fixedPolicies are built in, and cannot be written.
var fixedPolicies = []string{"root", "response-wrapping", "control-group"}

// policies copies policies and password policies.
func (r accessCopy) policies(ctx context.Context) error {
	const at = "sys/policies/acl"
	names, whole, err := r.names(ctx, at)
	if err != nil {
		return err
	}
	if !whole {
		r.missing.all = "the token may not list " + r.path + at + " on the old server"
	}
	for _, name := range names {
		if slices.Contains(fixedPolicies, name) {
			continue
		}
		copied, err := r.policy(ctx, at+"/"+name)
		if err != nil {
			return err
		}
		if !copied {
			r.missing.policies[name] = "the policy " + name + " is not copied"
		}
	}
	if cause := r.missing.policies["default"]; cause != "" {
		r.missing.all = cause
	}
	r.prune(ctx, whole, at+"/", names)
	leftovers(ctx, r.realm, whole, at+"/", slices.Concat(names, fixedPolicies, []string{"default"}))
	return r.each(ctx, "sys/policies/password", "password policies", "policy")
}

// policy copies a policy, with the new accessors in its templates.
func (r accessCopy) policy(ctx context.Context, at string) (copied bool, err error) {
	data, err := r.source(ctx, at)
	if data == nil {
		return false, err
	}
	rules := r.withAccessors(text(data["policy"]))
	for rule := range strings.SplitSeq(rules, "path ") {
		if strings.Contains(rule, `"deny"`) && strings.Contains(rule, "identity") && identityID.MatchString(rule) {
			r.alert(at, "not copied: it denies by the ID of an entity or a group, and those change. Use names in it, or import a snapshot")
			return false, nil
		}
	}
	foreign := r.foreignPolicy(ctx, at, rules)
	if err := r.write(ctx, at, map[string]any{"policy": rules}); err != nil {
		r.alert(at, "not copied, so correct it on the old server: "+short(err))
		return false, unless(err)
	}
	if foreign {
		r.replaced.Store(r.path+at, true)
	}
	if _, replaced := r.replaced.Load(r.path + at); replaced { // only the last report is printed
		r.alert(at, "the new server had a different policy of this name, which is replaced: unless that was an earlier copy, check who uses it")
	}
	r.count("policies")
	return true, nil
}

// initialDefault is the SHA-256 of the default policy of a new server. TestMirrorReportsReplacedPolicies fails if that changes.
const initialDefault = "3aa14cfb795be566ee38c6b845f2285412a33997353ab35b13824d1b5346cae2"

// foreignPolicy reports whether writing rules would replace a different text that this process did not write.
func (r accessCopy) foreignPolicy(ctx context.Context, at, rules string) bool {
	written := r.before(at)
	if written == stateOf(map[string]any{"policy": rules}) {
		return false
	}
	here, _ := read(ctx, r.to, at) // a token that may not read policies cannot compare them
	own := text(here["policy"])
	if own == "" || own == rules || written == stateOf(map[string]any{"policy": own}) {
		return false
	}
	return at != "sys/policies/acl/default" || fmt.Sprintf("%x", sha256.Sum256([]byte(own))) != initialDefault
}

// withAccessors replaces the old accessors of mounts in a template with the new ones.
func (r *realm) withAccessors(template string) string {
	for old, accessor := range r.accessors {
		if old != "" && accessor != "" {
			template = strings.ReplaceAll(template, old, accessor)
		}
	}
	return template
}

// withhold reports that the object at a path is not copied, and deletes an earlier copy. data is the object on the old server.
// An object that differs from it and that this process did not write stays: somebody has created it on the new server.
func (r *realm) withhold(ctx context.Context, at string, data map[string]any, cause string) {
	reason := "not copied, because " + cause
	if !r.retract(ctx, at, data) {
		reason += ". The new server has another version of it: check that one"
	}
	r.alert(at, reason)
}

// retract deletes an earlier copy, and reports whether the new server has nothing at the path now.
func (r *realm) retract(ctx context.Context, at string, data map[string]any) bool {
	here, err := read(ctx, r.to, at)
	if err != nil || here == nil {
		return err == nil
	}
	equal := data != nil
	for name, value := range data {
		if is, ok := here[name]; ok && !(isZero(is) && isZero(value)) && !same(is, value) {
			equal = false
		}
	}
	if !equal && r.before(at) == (state{}) {
		return false
	}
	if _, err := r.to.Logical().DeleteWithContext(ctx, at); err != nil {
		return false
	}
	r.forget(at)
	r.forget(at + "/role-id") // of an AppRole, deleted with it
	r.wrote()
	return true
}

package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/password"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/storage"
)

// policyUse is what the import has learned about the policies of a namespace.
type policyUse struct {
	stored       map[string]bool // the names of the old server's policies
	ofIdentities []string        // the names that entities and groups have, without repeats
	templated    []*policy.Policy
	namesGroups  bool // a template may depend on the name of a group
}

// noteHeld records that an entity or group has these policies.
func (u *policyUse) noteHeld(names []string) {
	for _, name := range names {
		if !u.stored[name] && !slices.Contains(u.ofIdentities, name) {
			u.ofIdentities = append(u.ofIdentities, name)
		}
	}
}

// oldPolicy is an ACL policy as the old server stores it.
type oldPolicy struct {
	Raw        string
	Type       int       // 0: ACL
	Expiration time.Time // OpenBao only
}

// policies imports the ACL policies of in, and its password policies.
func (r *run) policies(ctx context.Context, in *realm) error {
	for _, err := range r.from.Names(in.prefix + "sys/policy-") {
		return cmp.Or(err, errSentinel)
	}
	w, below := &writer{store: r.store}, in.prefix+"sys/policy/"
	in.policies.stored = map[string]bool{}
	for key, err := range r.from.Names(below) {
		if err != nil {
			return err
		}
		var p oldPolicy
		if _, err := r.json(key, &p); err != nil {
			return err
		}
		name := strings.ToLower(strings.TrimPrefix(key, below))
		switch {
		case p.Type != 0:
			return errSentinel
		case name == policy.ResponseWrapping || name == "root": // every server has the same
		case !p.Expiration.IsZero() && p.Expiration.Before(time.Now()) && name != "default":
		default:
			if err := w.do(ctx, func(tx *storage.Tx) error { return r.policy(ctx, tx, in, name, p) }); err != nil {
				return err
			}
		}
	}
	if err := r.passwordPolicies(ctx, in, w); err != nil {
		return err
	}
	return w.flush(ctx)
}

var errSentinel = engine.Invalidf("nothing was imported: the old server has Sentinel policies, and this server cannot enforce them. Replace them with ACL policies first")

// policy stores one policy. It is never left out, because its holders would lose its restrictions: what is not understood denies.
func (r *run) policy(ctx context.Context, tx *storage.Tx, in *realm, name string, p oldPolicy) error {
	at, text, parsed := in.path+"sys/policies/acl/"+name, p.Raw, policy.Salvage(name, p.Raw)
	_, refusal := policy.Parse(name, text)
	switch {
	case parsed.DeniesAll:
		r.report.Alert(at, fmt.Sprintf("its holders are denied every request until you rewrite it, because it cannot be parsed: %v", refusal))
	case !p.Expiration.IsZero():
		text = denyPaths(parsed.Policy)
		r.report.Alert(at, "it would expire at "+p.Expiration.UTC().Format(time.RFC3339)+", and policies here cannot, so it now denies its paths. Write it again, and delete it at that time")
	case len(parsed.Denied) > 0:
		r.report.Alert(at, fmt.Sprintf("its holders are denied %s until you rewrite it, because it uses something that this server cannot enforce. The other rules apply", strings.Join(parsed.Denied, ", ")))
	case refusal != nil:
		r.report.Note(at, fmt.Sprintf("it works as before, but this server refuses its text when you write it again: %v", refusal))
	case len(parsed.Rules) > 0:
		for _, warning := range parsed.Warnings() {
			r.report.Note(at, "it works as before, but check "+warning)
		}
	}
	if err := r.storePolicy(ctx, tx, acl.Open(in.id, in.identities), name, text); err != nil {
		return err
	}
	in.policies.stored[name] = true
	if parsed.Templated() {
		in.policies.templated = append(in.policies.templated, parsed.Policy)
	}
	in.policies.namesGroups = in.policies.namesGroups || strings.Contains(text, "identity.groups")
	return nil
}

// storePolicy stores a policy. It refuses the import if this cluster has another one of that name, since the holders of one would
// get the other. Only an unchanged default policy is replaced.
func (r *source) storePolicy(ctx context.Context, tx *storage.Tx, acls *acl.Store, name, text string) error {
	have, found, err := acls.Text(ctx, tx, name)
	if err != nil {
		return err
	}
	switch {
	case !found || have == text || name == "default" && policy.Current(name, have) == policy.Default:
	case name == "default":
		return engine.Invalidf("nothing was imported: the policy \"default\" was changed in %s, and an import overwrites nothing. Write the old server's text there first", r.home.called())
	default:
		return engine.Invalidf("nothing was imported: %s has another policy named %q, which imported tokens and roles would get. Rename or delete it here", r.home.called(), name)
	}
	acls.Adopt(tx, name, text)
	r.report.Counts["policies"]++
	return nil
}

// denyPaths is the text of a policy that denies the paths of p.
func denyPaths(p *policy.Policy) string {
	paths := map[string]any{}
	for _, rule := range p.Rules {
		paths[rule.Path] = map[string][]string{"capabilities": {"deny"}}
	}
	text, _ := json.MarshalIndent(map[string]any{"path": paths}, "", "  ") // maps of strings always encode
	return string(text)
}

func (r *run) passwordPolicies(ctx context.Context, in *realm, w *writer) error {
	below := in.prefix + "sys/password_policy/"
	for key, err := range r.from.Names(below) {
		if err != nil {
			return err
		}
		var p struct{ Policy string }
		if _, err := r.json(key, &p); err != nil {
			return err
		}
		name := strings.TrimPrefix(key, below)
		if _, err := password.Parse(p.Policy); err != nil {
			r.report.Lose(in.path+"sys/policies/password/"+name, "not imported, so nothing generates passwords with it: "+err.Error())
			continue
		}
		r.report.Counts["password policies"]++
		if err := w.do(ctx, func(tx *storage.Tx) error {
			if have, err := r.Store.Get(ctx, password.Key(in.id, name)); err != nil || string(have.Value) == p.Policy {
				return err
			}
			tx.Put(password.Key(in.id, name), []byte(p.Policy))
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

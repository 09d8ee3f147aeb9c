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

// restrictions records the old server's restrictions that the new server lacks. The objects that these restrictions apply to are
// withheld, which means that they are not copied. Each string gives the reason, worded to follow "because" in a message.
type restrictions struct {
	all        string            // set if a restriction applies to every login in the namespace
	policies   map[string]string // by name
	methods    map[string]string // by type or old accessor of an auth method
	identities map[string]string // by old ID of an entity or a group
}

func newRestrictions() *restrictions {
	return &restrictions{policies: map[string]string{}, methods: map[string]string{}, identities: map[string]string{}}
}

// policyCause returns a reason to withhold an object if the object assigns a policy that was not copied. Otherwise it returns "".
// Any policy can restrict access, because an exact path in one policy takes precedence over a wildcard in another.
func (s *restrictions) policyCause(data map[string]any) string {
	for _, field := range []string{"policies", "token_policies", "allowed_policies"} {
		for _, name := range asStrings(data[field]) {
			if cause := s.policies[strings.ToLower(name)]; cause != "" {
				return cause
			}
		}
	}
	for _, pattern := range asStrings(data["allowed_policies_glob"]) {
		for name, cause := range s.policies {
			if glob.Glob(pattern, name) {
				return cause
			}
		}
	}
	return ""
}

// accessCopy copies the policies of a namespace, and finds the restrictions that cannot be copied.
type accessCopy struct{ *namespaceCopy }

// checkSentinel withholds all logins if the old server has Sentinel policies, which only Vault Enterprise supports.
func (r accessCopy) checkSentinel(ctx context.Context) error {
	for _, apiPath := range []string{"sys/policies/egp", "sys/policies/rgp"} {
		names, err := list(ctx, r.from, apiPath)
		if isFatal(err) {
			return err
		}
		for _, name := range names {
			r.alert(apiPath+"/"+name, "not copied: the new server does not support Sentinel policies")
			r.missing.all = "Sentinel policies are not copied"
		}
	}
	return nil
}

// identityID matches a reference to an entity or a group by its ID.
var identityID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|identity\.(entity\.id\b|groups\.names\.[^}]*\.id\b)`)

// builtinPolicies cannot be written.
var builtinPolicies = []string{"root", "response-wrapping", "control-group"}

// copyPolicies copies policies and password policies.
func (r accessCopy) copyPolicies(ctx context.Context) error {
	const apiPath = "sys/policies/acl"
	names, listedAll, err := r.listSource(ctx, apiPath)
	if err != nil {
		return err
	}
	if !listedAll {
		r.missing.all = "the token cannot list " + r.path + apiPath + " on the old server"
	}
	for _, name := range names {
		if slices.Contains(builtinPolicies, name) {
			continue
		}
		copied, err := r.copyPolicy(ctx, apiPath+"/"+name)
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
	r.prune(ctx, listedAll, apiPath+"/", names)
	reportTargetOnly(ctx, r.namespaceCopy, listedAll, apiPath+"/", slices.Concat(names, builtinPolicies, []string{"default"}))
	return r.copyListed(ctx, "sys/policies/password", "password policies", "policy")
}

// copyPolicy copies a policy. It replaces the mount accessors in the policy's templates with those of the new server.
func (r accessCopy) copyPolicy(ctx context.Context, apiPath string) (copied bool, err error) {
	data, err := r.readSource(ctx, apiPath)
	if data == nil {
		return false, err
	}
	rules := r.translateAccessors(asString(data["policy"]))
	for rule := range strings.SplitSeq(rules, "path ") {
		if strings.Contains(rule, `"deny"`) && strings.Contains(rule, "identity") && identityID.MatchString(rule) {
			r.alert(apiPath, "not copied: it denies access by entity or group ID, and those IDs change. Use names in the policy instead, or import a snapshot")
			return false, nil
		}
	}
	replaces := r.replacesOtherPolicy(ctx, apiPath, rules)
	if err := r.writeIfChanged(ctx, apiPath, map[string]any{"policy": rules}); err != nil {
		r.alert(apiPath, "not copied; correct the policy on the old server: "+summarizeError(err))
		return false, fatalOnly(err)
	}
	if replaces {
		r.replaced.Store(r.path+apiPath, true)
	}
	if _, replaced := r.replaced.Load(r.path + apiPath); replaced { // every sync repeats this alert, because only the last sync's report is printed
		r.alert(apiPath, "it replaced a different policy with the same name on the new server. Unless the replaced policy was an earlier copy, check who uses this policy name")
	}
	r.countObject("policies")
	return true, nil
}

// defaultPolicySum is the SHA-256 of a new server's default policy. TestMirrorReportsReplacedPolicies fails if that policy
// changes.
const defaultPolicySum = "3aa14cfb795be566ee38c6b845f2285412a33997353ab35b13824d1b5346cae2"

// replacesOtherPolicy reports whether the new server's policy at apiPath differs from rules. It returns false for a policy that
// this process wrote, and for the unchanged default policy.
func (r accessCopy) replacesOtherPolicy(ctx context.Context, apiPath, rules string) bool {
	written := r.lastState(apiPath)
	if written == stateOf(map[string]any{"policy": rules}) {
		return false
	}
	dstData, _ := read(ctx, r.to, apiPath) // if the token cannot read the policy, the comparison is skipped
	existing := asString(dstData["policy"])
	if existing == "" || existing == rules || written == stateOf(map[string]any{"policy": existing}) {
		return false
	}
	return apiPath != "sys/policies/acl/default" || fmt.Sprintf("%x", sha256.Sum256([]byte(existing))) != defaultPolicySum
}

// translateAccessors replaces the old accessors of mounts in a template with the new ones.
func (r *namespaceCopy) translateAccessors(template string) string {
	for old, accessor := range r.accessors {
		if old != "" && accessor != "" {
			template = strings.ReplaceAll(template, old, accessor)
		}
	}
	return template
}

// withhold reports that the object at a path is not copied, and deletes any earlier copy. The data argument is the object on the
// old server. An object on the new server is treated as a copy if it matches data, or if this process wrote it. Any other object is
// kept, because someone created it on the new server.
func (r *namespaceCopy) withhold(ctx context.Context, apiPath string, data map[string]any, cause string) {
	reason := "not copied, because " + cause
	if !r.deleteEarlierCopy(ctx, apiPath, data) {
		reason += ". The new server has a different version of it; review that version"
	}
	r.alert(apiPath, reason)
}

// deleteEarlierCopy deletes an earlier copy of an object. It reports whether the path is empty on the new server afterwards.
func (r *namespaceCopy) deleteEarlierCopy(ctx context.Context, apiPath string, data map[string]any) bool {
	dstData, err := read(ctx, r.to, apiPath)
	if err != nil || dstData == nil {
		return err == nil
	}
	equal := data != nil
	for name, value := range data {
		if got, ok := dstData[name]; ok && !(isZero(got) && isZero(value)) && !equalJSON(got, value) {
			equal = false
		}
	}
	if !equal && r.lastState(apiPath) == (syncState{}) {
		return false
	}
	if _, err := r.to.Logical().DeleteWithContext(ctx, apiPath); err != nil {
		return false
	}
	r.clearState(apiPath)
	r.clearState(apiPath + "/role-id") // deleting an AppRole also deletes its role ID
	r.countWrite()
	return true
}

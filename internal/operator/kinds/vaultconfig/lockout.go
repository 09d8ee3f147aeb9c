package vaultconfig

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/serverconfig"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

const lookupSelf = "auth/token/lookup-self"

// dependentAuth returns the name of a VaultAuth whose login needs the claimed path, or "" if there is none. It checks
// the resource's own login, and those of the other resources in its Kubernetes namespace. Other namespaces are not
// checked, because a tenant could then prevent the removal of its own access.
func (s *syncRun) dependentAuth(ctx context.Context, own vaultclient.Login, readTarget readFunc) (string, error) {
	namespace := s.object.GetNamespace()
	key := claimKey(s.status.Claim)

	name := s.Auths.AuthName(namespace, s.spec.VaultAuthRef).String()
	needed, err := loginProbe{s.Pool, own, readTarget}.dependsOn(ctx, key)
	if err != nil {
		return name, wrapProbeError(err, name, "")
	}
	if needed {
		return name, nil
	}

	refs, err := s.otherAuthRefs(ctx)
	if err != nil {
		return "", err
	}
	for _, ref := range refs {
		login, err := s.Auths.LoginToRelease(ctx, namespace, ref, "")
		if _, unresolvable := condition.As(err); unresolvable {
			continue // there is no login to protect
		}
		if err != nil {
			return "", err
		}

		name := s.Auths.AuthName(namespace, ref).String()
		needed, err := loginProbe{s.Pool, login, readTarget}.dependsOn(ctx, key)
		if err != nil {
			// Replace the reason, or canRetry would attribute it to the resource's own login.
			return name, wrapProbeError(err, name, v1beta1.ReasonLoginFailed)
		}
		if needed {
			return name, nil
		}
	}
	return "", nil
}

// wrapProbeError adds context to a problem, and replaces its reason if one is given. Other errors pass unchanged.
func wrapProbeError(err error, auth, reason string) error {
	problem, ok := condition.As(err)
	if !ok {
		return err
	}
	return &condition.Problem{
		Reason:  cmp.Or(reason, problem.Reason),
		Cause:   problem.Cause,
		Message: "cannot check whether the login of VaultAuth " + auth + " needs that path: " + problem.Message,
	}
}

// otherAuthRefs lists the other VaultAuths with which resources of this namespace manage the same server.
func (s *syncRun) otherAuthRefs(ctx context.Context) ([]string, error) {
	var refs []string
	for _, each := range kinds() {
		others, err := s.list(ctx, each, client.InNamespace(s.object.GetNamespace()))
		if err != nil {
			return nil, err
		}

		for _, other := range others {
			spec, status := other.Managed()
			if spec.VaultAuthRef == s.spec.VaultAuthRef {
				continue
			}
			if status.Claim != nil && sameServer(s.status.Claim, status.Claim) {
				refs = append(refs, spec.VaultAuthRef)
			}
		}
	}

	slices.Sort(refs)
	return slices.Compact(refs), nil
}

// loginProbe determines which paths a login depends on. It sends requests only if the path alone is not conclusive.
type loginProbe struct {
	pool  *vaultclient.Pool
	login vaultclient.Login
	// readTarget reads the path to be deleted. It uses the resource's own login, because the probed one may lack permission.
	readTarget readFunc
}

type readFunc func(context.Context) (serverconfig.Values, error)

// dependsOn reports whether deleting the path with this claim key could break the login, or reduce its permissions.
func (p loginProbe) dependsOn(ctx context.Context, key string) (bool, error) {
	loginNamespace := claimKey(&v1beta1.PathClaim{Namespace: p.login.Namespace})
	parent, child, isNamespace := strings.Cut(key, "sys/namespaces/")
	if isNamespace && strings.HasPrefix(loginNamespace, parent+child+"/") {
		return true, nil // the login's namespace, or one above it
	}

	path, inLoginNamespace := strings.CutPrefix(key, loginNamespace)
	mount := strings.ToLower(p.mount())
	switch {
	case !inLoginNamespace:
		return false, nil
	case path == "sys/"+mount, isAtOrBelow(path, mount+"/config"):
		return true, nil
	case strings.HasPrefix(path, mount+"/role/"):
		role, err := p.rolePath(ctx)
		return isAtOrBelow(path, strings.ToLower(role)), err
	case strings.HasPrefix(path, serverconfig.PolicyPrefix):
		policies, err := p.policies(ctx)
		isTarget := func(name string) bool { return strings.EqualFold(serverconfig.PolicyPrefix+name, path) }
		return slices.ContainsFunc(policies, isTarget), err
	case strings.HasPrefix(path, "identity/entity"), strings.HasPrefix(path, "identity/group"):
		return p.targetIsOwnIdentity(ctx)
	}
	return false, nil
}

func isAtOrBelow(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

func (p loginProbe) mount() string { return "auth/" + strings.Trim(p.login.Mount, "/") }

// rolePath returns the path of the login's role. Only the token names the role of an AppRole, or a JWT mount's default role.
func (p loginProbe) rolePath(ctx context.Context) (string, error) {
	name := p.login.Role
	if p.login.Method == v1beta1.MethodAppRole || name == "" {
		token, err := p.token(ctx, p.pool.Do)
		if err != nil {
			return "", err
		}

		metadata, _ := token["meta"].(map[string]any)
		field := "role"
		if p.login.Method == v1beta1.MethodAppRole {
			field = "role_name"
		}
		name, _ = metadata[field].(string)
		if name == "" {
			return "", condition.Problemf(v1beta1.ReasonLoginFailed, "the token from %s does not name its role", p.mount())
		}
	}
	return p.mount() + "/role/" + name, nil
}

// policies returns the policies of the current token, and those that the next login will get.
func (p loginProbe) policies(ctx context.Context) ([]string, error) {
	token, err := p.token(ctx, p.pool.Do)
	if err != nil {
		return nil, err
	}
	path, err := p.rolePath(ctx)
	if err != nil {
		return nil, err
	}

	// Prefer reading the role: a new login spends a use of a secret ID, and fails in a terminating namespace.
	next, err := p.read(ctx, p.pool.Do, path)
	if condition.Is(err, v1beta1.ReasonPermissionDenied) {
		next, err = p.token(ctx, p.pool.DoWithNewToken)
	}
	return stringsIn(token["policies"], token["identity_policies"], next["policies"], next["token_policies"]), err
}

// targetIsOwnIdentity reports whether the target is the login's entity, one of its groups, or an alias of either.
func (p loginProbe) targetIsOwnIdentity(ctx context.Context) (bool, error) {
	token, err := p.token(ctx, p.pool.Do)
	if err != nil {
		return false, err
	}
	entityID, _ := token["entity_id"].(string)
	if entityID == "" {
		return false, nil
	}

	entity, err := p.read(ctx, p.pool.Do, "identity/entity/id/"+entityID)
	if err != nil {
		return false, err
	}

	target, err := p.readTarget(ctx)
	own := append(stringsIn(entity["group_ids"]), entityID) // group_ids includes inherited groups
	return slices.ContainsFunc(own, func(id string) bool { return target["id"] == id || target["canonical_id"] == id }), err
}

// doFunc is Pool.Do or Pool.DoWithNewToken.
type doFunc func(context.Context, vaultclient.Login, func(context.Context, *vaultclient.Client) error) error

func (p loginProbe) token(ctx context.Context, do doFunc) (serverconfig.Values, error) {
	token, err := p.read(ctx, do, lookupSelf)
	if err != nil {
		return token, err
	}
	if token == nil {
		return nil, condition.Problemf(v1beta1.ReasonLoginFailed, "the server at %s returned no data for %s", p.login.Address, lookupSelf)
	}
	return token, nil
}

func (p loginProbe) read(ctx context.Context, do doFunc, path string) (data serverconfig.Values, err error) {
	err = do(ctx, p.login, func(ctx context.Context, client *vaultclient.Client) (err error) {
		data, err = server{client: client, login: p.login, namespace: p.login.Namespace, path: path}.read(ctx)
		return err
	})
	return data, err
}

// stringsIn returns the strings of decoded JSON arrays.
func stringsIn(arrays ...any) []string {
	var all []string
	for _, array := range arrays {
		items, _ := array.([]any)
		for _, item := range items {
			if s, ok := item.(string); ok {
				all = append(all, s)
			}
		}
	}
	return all
}

//go:build services

package plugins

import (
	"fmt"
	"maps"
	"testing"

	"github.com/hashicorp/vault/api"
)

// tryLogin logs in as alice, without a token. The sample plugin grants what more asks for.
func tryLogin(c client, mount string, more object) (*api.Secret, error) {
	data := object{"name": "alice", "password": "right"}
	maps.Copy(data, more)
	return c.withToken("").Logical().Write(mount+"/login", data)
}

func login(t *testing.T, c client, mount string, more object) *api.SecretAuth {
	t.Helper()
	secret, err := tryLogin(c, mount, more)
	must(t, err)
	return secret.Auth
}

func TestLoginAndRenewal(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "auth")
	must(t, s.root.Sys().PutPolicy(p.name, fmt.Sprintf(`path "%s/info" { capabilities = ["read"] }`, m)))
	_, err := tryLogin(s.root, m, object{"password": "wrong"})
	refused(t, err, 400, "invalid credentials")

	auth := login(t, s.root, m, object{"policies": p.name})
	equal(t, "policies", auth.Policies, []string{"default", p.name})
	equal(t, "metadata", auth.Metadata, "map[name:alice]")
	equal(t, "lease", []any{auth.LeaseDuration, auth.Renewable}, "[600 true]")
	alice := s.root.withToken(auth.ClientToken)
	alice.read(t, m+"/info")
	refused(t, alice.tryRead(m+"/config"), 403, "permission denied")
	self := alice.read(t, "auth/token/lookup-self").Data
	equal(t, "path", self["path"], m+"/login")
	equal(t, "display name", self["display_name"], m[len("auth/"):]+"-alice")

	p.reload(t, s.root) // the renewal needs the token's internal data, not the process
	for increment, want := range map[int]int{0: 3600, 900: 900} {
		renewed, err := alice.Auth().Token().RenewSelf(increment)
		must(t, err)
		equal(t, "duration after the renewal", renewed.Auth.LeaseDuration, want)
	}
	equal(t, "renewals", p.count(t, "request renew"), 2)
	s.root.write(t, m+"/data/locked", object{"value": "yes"})
	refused(t, alice.tryWrite("auth/token/renew-self", nil), 0, "the users are locked")

	s.root.delete(t, sysPath(m))
	refused(t, alice.tryRead("auth/token/lookup-self"), 403, "permission denied")
}

func TestLoginSetsTokenLimits(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	_, m := mountSample(t, s, "auth")
	for _, c := range []struct {
		login object
		key   string
		want  any
	}{
		{object{"uses": 3}, "num_uses", 3},
		{object{"period": 120}, "period", 120},
		{object{"explicit_max_ttl": 300}, "explicit_max_ttl", 300},
		{object{"batch": true}, "type", "batch"},
		{object{"cidrs": "127.0.0.0/8"}, "bound_cidrs", "[127.0.0.0/8]"},
		{object{"policies": "a", "no_default_policy": true}, "policies", "[a]"},
	} {
		token := login(t, s.root, m, c.login).ClientToken
		equal(t, c.key, s.root.write(t, "auth/token/lookup", object{"token": token}).Data[c.key], c.want)
	}
}

func TestPluginCannotGrantTooMuch(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	_, auth := mountSample(t, s, "auth")
	_, secret := mountSample(t, s, "secret")
	for _, policy := range []string{"root", " Root ", "response-wrapping"} {
		_, err := tryLogin(s.root, auth, object{"policies": []string{policy}})
		refused(t, err, 0, "")
	}
	// Only the login path of an auth method issues tokens.
	for _, path := range []string{auth + "/grant", secret + "/grant", secret + "/login"} {
		response, err := s.root.Logical().Write(path, object{"name": "alice", "password": "right"})
		if !onVault && err == nil && response != nil && response.Auth != nil && response.Auth.ClientToken != "" {
			t.Errorf("%s issued a token", path)
		}
	}
}

func TestLoginJoinsEntityAndGroups(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "auth")
	must(t, s.root.Sys().PutPolicy(p.name, fmt.Sprintf(`path "%s/entity" { capabilities = ["read"] }`, m)))
	group := s.root.write(t, "identity/group", object{"name": p.name, "type": "external", "policies": p.name}).Data["id"]
	accessor := s.root.read(t, sysPath(m)).Data["accessor"]
	s.root.write(t, "identity/group-alias", object{"name": "admins", "mount_accessor": accessor, "canonical_id": group})
	s.root.write(t, m+"/data/groups", object{"value": "admins others"})

	auth := login(t, s.root, m, nil)
	equal(t, "policies of the identity", auth.IdentityPolicies, []string{p.name})
	equal(t, "entity of a second login", login(t, s.root, m, nil).EntityID, auth.EntityID)
	alice := s.root.withToken(auth.ClientToken)
	equal(t, "what the plugin sees", alice.read(t, m+"/entity").Data, object{"id": auth.EntityID, "aliases": "[alice:blue]", "groups": []string{p.name}})

	s.root.write(t, m+"/data/groups", object{"value": "others"})
	alice.write(t, "auth/token/renew-self", nil)
	refused(t, alice.tryRead(m+"/entity"), 403, "permission denied")

	s.root.write(t, "identity/entity/id/"+auth.EntityID, object{"disabled": true})
	_, err := tryLogin(s.root, m, nil)
	refused(t, err, 403, "")
}

// The plugin appends to the groups of the login, one of which the entity has since left.
func TestRenewalDoesNotRestoreGroups(t *testing.T) {
	notOnVault(t)
	t.Parallel()
	s := sharedServer(t)
	p, m := mountSample(t, s, "auth")
	accessor := s.root.read(t, sysPath(m)).Data["accessor"]
	for _, name := range []string{"joined", "kept", "left"} {
		group := s.root.write(t, "identity/group", object{"name": p.name + name, "type": "external", "policies": name}).Data["id"]
		s.root.write(t, "identity/group-alias", object{"name": name, "mount_accessor": accessor, "canonical_id": group})
	}

	s.root.write(t, m+"/data/groups", object{"value": "kept left unmapped"})
	first := s.root.withToken(login(t, s.root, m, object{"name": "appender"}).ClientToken)
	s.root.write(t, m+"/data/groups", object{"value": "kept"})
	login(t, s.root, m, object{"name": "appender"})

	s.root.write(t, m+"/data/groups", object{"value": "joined"})
	first.write(t, "auth/token/renew-self", nil)
	equal(t, "policies of the identity", first.read(t, "auth/token/lookup-self").Data["identity_policies"], []string{"joined", "kept"})
}

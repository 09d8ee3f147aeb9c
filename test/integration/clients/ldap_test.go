//go:build clients

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/ldaptest"
)

// People of a real OpenLDAP log in with the command line, the stock Go client and hvac.
func TestLDAPLogin(t *testing.T) {
	t.Parallel()
	d := ldaptest.New(t)
	s := startDev(t)
	root := s.client(t, "root")
	write := func(path string, data map[string]any) {
		t.Helper()
		if answer, err := root.Logical().Write(path, data); err != nil || answer != nil && len(answer.Warnings) > 0 {
			t.Fatalf("%s: %+v, %v", path, answer, err)
		}
	}
	if err := root.Sys().EnableAuthWithOptions("ldap", &api.EnableAuthOptions{Type: "ldap"}); err != nil {
		t.Fatal(err)
	}
	write("auth/ldap/config", map[string]any{"url": d.Secure, "certificate": d.CA, "userdn": ldaptest.People, "userattr": "uid", "groupdn": ldaptest.Groups,
		"binddn": ldaptest.Reader, "bindpass": ldaptest.Password("reader"), "token_ttl": "1h"})
	write("auth/ldap/groups/engineers", map[string]any{"policies": "build"})
	out, complaints, code := s.shell(t, "vault login -method=ldap -field=token_policies username=ada password="+ldaptest.Password("ada"))
	if code != 0 || strings.TrimSpace(out) != "[build default]" {
		t.Fatalf("vault login: %d, %s%s", code, out, complaints)
	}
	if out, complaints, code := s.shell(t, "vault token renew -format=json"); code != 0 {
		t.Errorf("vault token renew: %d, %s%s", code, out, complaints)
	}
	d.Set(t, "cn=Engineers,"+ldaptest.Groups, "member", ldaptest.Reader)
	if _, complaints, code := s.shell(t, "vault token renew"); code != 2 || !strings.Contains(complaints, "policies have changed") {
		t.Errorf("vault token renew, for who is no engineer any more: %d, %s", code, complaints)
	}

	anyone := s.client(t, "")
	login := func(name, password string) (*api.Secret, error) {
		return anyone.Logical().Write("auth/ldap/login/"+name, map[string]any{"password": password})
	}
	// Whoever guesses is locked out by the name, however they spell it.
	for _, spelling := range []string{"bob", "BOB", " bob", "bob ", "ｂｏｂ"} {
		if _, err := login(spelling, "guess"); err == nil || !strings.Contains(err.Error(), "invalid username or password") {
			t.Errorf("%q: %v", spelling, err)
		}
	}
	if _, err := login("Bob", ldaptest.Password("bob")); err == nil || !strings.Contains(err.Error(), "permission denied") {
		t.Errorf("after five guesses: %v", err)
	}
	answer, err := login("ada", ldaptest.Password("ada"))
	if err != nil || !slices.Equal(answer.Auth.Policies, []string{"default"}) || answer.Auth.Metadata["username"] != "ada" {
		t.Errorf("ada: %+v, %v", answer, err)
	}
	token := agentLogin(t, s, "ldap", fmt.Sprintf("username = \"ada\"\npassword_file_path = %q", credentialFile(t, ldaptest.Password("ada"))), "")
	if _, err := root.Auth().Token().Lookup(token); err != nil {
		t.Errorf("the agent's token: %v", err)
	}

	cmd := exec.CommandContext(t.Context(), withHVAC(t), "-c", fmt.Sprintf(`
import hvac
client = hvac.Client(token="root")
client.auth.ldap.create_or_update_user("ada", policies=["own"])
client.auth.ldap.create_or_update_group("ops", policies=["pager"])
assert client.auth.ldap.read_configuration()["data"]["userattr"] == "uid"
assert client.auth.ldap.list_groups()["data"]["keys"] == ["engineers", "ops"]
print(*client.auth.ldap.login("ada", %q)["auth"]["policies"])`, ldaptest.Password("ada")))
	cmd.Env = append(os.Environ(), "VAULT_ADDR="+s.addr, "PYTHONWARNINGS=ignore")
	if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != "default own pager" {
		t.Errorf("hvac: %v\n%s", err, out)
	}
}

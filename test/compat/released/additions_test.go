package released_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/hashicorp/vault/api"
	"github.com/pquerna/otp/totp"
	"golang.org/x/crypto/ssh"
)

// firstAddition is the first section of expected.txt that e0fdd71 lacks. From there on, JSON is only a response's data.
const firstAddition = "ssh authority"

// compareAddition checks a section whose title is not a command.
func (r *release) compareAddition(t *testing.T, title, want string) {
	lifetimes := map[string]time.Duration{"chosen token": maxTTL, "a user's live token": 700 * time.Hour, "provider's keys": 10 * year}
	if lifetime, ok := lifetimes[title]; ok && r.outlived(lifetime) {
		t.Skip("this has expired or been rotated")
	}

	if got := r.useAddition(t, title); got != strings.TrimSpace(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// useAddition reads or uses the data that a section is about, and returns the result in that section's form.
func (r *release) useAddition(t *testing.T, title string) string {
	vault := func(args ...string) string { return r.vault(t, r.root, args...) }
	anonymous, err := r.c.Nodes[0].Client("")
	if err != nil {
		t.Fatal(err)
	}

	switch title {
	case "ssh authority":
		return vault("read", "-field=public_key", "ssh/config/ca")
	case "ssh roles":
		return vault("read", "-field=allowed_users", "ssh/roles/web") + "\n" + vault("read", "-field=cidr_list", "ssh/roles/otp")
	case "ssh signs":
		ca := vault("read", "-field=public_key", "ssh/config/ca")
		return certificateType(t, vault("write", "-field=signed_key", "ssh/sign/web", "valid_principals=deploy", "public_key="+ca), ca)
	case "totp":
		return vault("write", "-field=valid", "totp/code/mail", "code="+currentCode(t, "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP"))
	case "acme":
		return vault("read", "-field=enabled", "pki/config/acme")
	case "provider's keys":
		return providerKeyIDs(t, anonymous)
	case "the password alone":
		return loginWithoutCode(t, anonymous)
	case "with the code":
		mfa := "-mfa=" + r.given["method"] + ":" + currentCode(t, r.given["seed"])
		return vault("login", "-no-store", "-method=userpass", "-field=token_policies", mfa, "username=max", "password=second-factor")
	case "policy":
		return vault("policy", "read", "salt/minions")

	case "due":
		var metadata api.Secret
		r.vaultJSON(t, &metadata, "kv", "metadata", "get", "-format=json", "secret/due/licence")
		return jsonArray(t, metadata.Data["expires_at"], metadata.Data["rotate_after"], metadata.Data["last_read"])
	case "filtered list":
		token := vault("token", "create", "-field=token", "-policy=filtered")
		return strings.Join(strings.Fields(r.vault(t, token, "list", "-format=json", "secret/metadata/team")), "")

	case "namespaces":
		var names []string
		r.vaultJSON(t, &names, "namespace", "list", "-format=json")
		if slices.Contains(names, "n7/") {
			t.Error("the deleted namespace n7 exists again")
		}
		return jsonArray(t, len(names), nil, slices.Contains(names, "n300/"))
	case "in the last namespace":
		return vault("kv", "get", "-namespace=n300", "-field=n", "kv/last")
	case "chosen token":
		return r.vault(t, "chosen-token", "read", "-field=a", "cubbyhole/mine")

	case "moved secret":
		return vault("kv", "get", "-format=env", "secret/prod/shop")

	case "keys":
		return vault("kv", "get", "-format=json", "-field=data", "secret/apps/shop/keystore")
	case "password with a newline":
		return policiesOfLogin(t, anonymous, "newline", "from-echo\n")
	case "a user's live token":
		var token api.Secret
		if err := json.Unmarshal([]byte(r.vault(t, r.given["steady"], "token", "lookup", "-format=json")), &token); err != nil {
			t.Fatal(err)
		}
		return compactJSON(t, token.Data["policies"])
	}

	t.Fatalf("nothing checks the section %q: add it to useAddition", title)
	return ""
}

func currentCode(t *testing.T, seed string) string {
	code, err := totp.GenerateCode(seed, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return code
}

func jsonArray(t *testing.T, values ...any) string { return compactJSON(t, values) }

func compactJSON(t *testing.T, value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// certificateType verifies that ca signed an SSH certificate, and returns its type.
func certificateType(t *testing.T, signed, ca string) string {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(signed))
	certificate, ok := key.(*ssh.Certificate)
	if !ok {
		t.Fatalf("%q is not a certificate: %v", signed, err)
	}
	if err := new(ssh.CertChecker).CheckCert("deploy", certificate); err != nil {
		t.Error(err)
	}
	if signer := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(certificate.SignatureKey))); signer != ca {
		t.Errorf("the certificate is signed by %s, want %s", signer, ca)
	}
	return certificate.Type()
}

// providerKeyIDs lists the IDs of the OIDC provider's public keys, sorted, one on each line.
func providerKeyIDs(t *testing.T, client *api.Client) string {
	resp, err := client.Logical().ReadRawWithContext(t.Context(), "identity/oidc/provider/p/.well-known/keys")
	if err != nil {
		t.Fatal(err)
	}
	var set jose.JSONWebKeySet
	if err := errors.Join(resp.DecodeJSON(&set), resp.Body.Close()); err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, key := range set.Keys {
		ids = append(ids, key.KeyID)
	}
	slices.Sort(ids)
	return strings.Join(ids, "\n")
}

// loginWithoutCode reports, as a JSON array, whether the password yields no token, and whether the server asks for a second factor.
func loginWithoutCode(t *testing.T, client *api.Client) string {
	login, err := client.Logical().WriteWithContext(t.Context(), "auth/userpass/login/max", map[string]any{"password": "second-factor"})
	if err != nil || login == nil || login.Auth == nil {
		t.Fatalf("the login returns %+v, %v", login, err)
	}
	return jsonArray(t, login.Auth.ClientToken == "", login.Auth.MFARequirement != nil)
}

// policiesOfLogin returns, as a JSON array, the policies that a userpass login gets.
func policiesOfLogin(t *testing.T, client *api.Client, user, password string) string {
	login, err := client.Logical().WriteWithContext(t.Context(), "auth/userpass/login/"+user, map[string]any{"password": password})
	if err != nil || login == nil || login.Auth == nil {
		t.Fatalf("the login returns %+v, %v", login, err)
	}
	return compactJSON(t, login.Auth.Policies)
}

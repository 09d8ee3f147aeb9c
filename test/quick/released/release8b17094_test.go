package released_test

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/hashicorp/vault/api"
	"github.com/pquerna/otp/totp"
	"golang.org/x/crypto/ssh"
)

// firstAddition starts the part of answers.txt that only 8b17094 has.
const firstAddition = "## ssh authority\n"

// 8b17094 stored all that e0fdd71 did, and also SSH, TOTP, ACME, an OIDC provider and a second factor.
func TestRelease8b17094(t *testing.T) {
	r := open(t, filepath.Join("testdata", "8b17094"), stored8b17094)
	common, added, _ := strings.Cut(r.read(t, "answers.txt"), firstAddition)
	r.replay(t, common)

	got := r.useAdditions(t)
	for section := range strings.SplitSeq(strings.TrimPrefix(firstAddition+added, "## "), "\n## ") {
		title, want, _ := strings.Cut(section, "\n")
		t.Run(title, func(t *testing.T) {
			if command, ok := strings.CutPrefix(title, "vault "); ok { // recorded without the envelope
				r.compare(t, strings.Fields(command), `{"data":`+want+`}`)
			} else if strings.TrimSpace(got[title]) != strings.TrimSpace(want) {
				t.Errorf("got\n%s\nwant\n%s", got[title], want)
			}
		})
	}
}

// useAdditions reads and uses the data that only 8b17094 has. The results have the titles and the form of answers.txt.
func (r *release) useAdditions(t *testing.T) map[string]string {
	vault := func(args ...string) string {
		t.Helper()
		out, err := r.run(t, r.root, "", args...)
		if err != nil {
			t.Errorf("%v: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(out)
	}
	code := func(seed string) string {
		code, err := totp.GenerateCode(seed, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return code
	}
	anonymous, err := r.c.Nodes[0].Client("")
	if err != nil {
		t.Fatal(err)
	}
	ca := vault("read", "-field=public_key", "ssh/config/ca")
	return map[string]string{
		"ssh authority":      ca,
		"ssh roles":          vault("read", "-field=allowed_users", "ssh/roles/web") + "\n" + vault("read", "-field=cidr_list", "ssh/roles/otp"),
		"ssh signs":          certificateType(t, vault("write", "-field=signed_key", "ssh/sign/web", "valid_principals=deploy", "public_key="+ca), ca),
		"totp":               vault("write", "-field=valid", "totp/code/mail", "code="+code("JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP")),
		"acme":               vault("read", "-field=enabled", "pki/config/acme"),
		"provider's keys":    providerKeyIDs(t, anonymous),
		"the password alone": loginWithoutCode(t, anonymous),
		"with the code": vault("login", "-no-store", "-method=userpass", "-field=token_policies", "-mfa="+r.given["method"]+":"+code(r.given["seed"]),
			"username=max", "password=second-factor"),
		"policy": vault("policy", "read", "salt/minions"),
	}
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
	text, err := json.Marshal([]bool{login.Auth.ClientToken == "", login.Auth.MFARequirement != nil})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

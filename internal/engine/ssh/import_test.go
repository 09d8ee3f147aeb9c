package ssh

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
)

// newKeyPair returns a private key in ssh-keygen's format, and its public key.
func newKeyPair(t *testing.T) (private, public string) {
	t.Helper()
	m := mountWithCA(t)
	m.write("roles/any", body{"key_type": "ca", "allow_user_certificates": true, "allowed_users": "*"})
	data := m.write("issue/any", body{"valid_principals": "u", "key_type": "ed25519"})
	private = data["private_key"].(string)
	signer, err := ssh.ParsePrivateKey([]byte(private))
	if err != nil {
		t.Fatal(err)
	}
	return private, string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
}

func toJSON(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// An imported mount keeps its CA, and its roles behave as they did on the old server. Anything that cannot be imported is reported.
func TestImport(t *testing.T) {
	t.Parallel()
	private, public := newKeyPair(t)
	other, _ := newKeyPair(t)
	issuers := map[string]string{
		"config/issuers":    `{"default":"one"}`,
		"config/issuer/one": toJSON(body{"id": "one", "name": "main", "private_key": private, "public_key": public, "version": 1}),
		"config/issuer/two": toJSON(body{"id": "two", "private_key": other, "public_key": ""}),
		"roles/second":      `{"key_type":"ca","allow_user_certificates":true,"allowed_users":"*","issuer_ref":"two","role_version":4}`,
	}
	for name, authority := range map[string]map[string]string{
		"several authorities": issuers,
		"one authority":       {"config/ca_private_key": toJSON(body{"key": private}), "config/ca_public_key": toJSON(body{"key": public})},
		"an old one":          {"config/ca_bundle": private, "public_key": public},
	} {
		records := map[string]string{
			"salt":               "x",
			"config/zeroaddress": `{"roles":["hosts","gone"]}`,
			"otp/ab12":           `{"username":"u","ip":"10.0.0.1","role_name":"hosts"}`,
			"roles/hosts":        `{"key_type":"otp","default_user":"ubuntu","cidr_list":"10.0.0.0/8","port":2222,"ttl":"","max_ttl":"","default_extensions":null,"role_version":4,"not_before_duration":0,"issuer_ref":""}`,
			"roles/web": `{"key_type":"ca","allow_user_certificates":true,"allowed_users":"deploy","default_user":"deploy","ttl":"30m0s","max_ttl":"0s","default_extensions":{"permit-pty":""},
				"default_critical_options":{},"allowed_user_key_types_lengths":{"ed25519":[0]},"algorithm_signer":"default","not_before_duration":60000000000,"role_version":4,"issuer_ref":"default"}`,
		}
		want := []string{"config/zeroaddress: ", "creds/hosts: "}
		for key, value := range authority {
			records[key] = value
			if key == "roles/second" {
				want = append(want, "issuer/two: ", "roles/second: ")
			}
		}
		m := mount(t)
		lost := mountimporttest.Import(t, m.Mounted, records)
		if !slices.EqualFunc(lost, want, strings.HasPrefix) {
			t.Errorf("%s: lost %q, want %q", name, lost, want)
		}
		c := m.certificate(m.write("sign/web", body{"public_key": edKey}))
		if string(ssh.MarshalAuthorizedKey(c.SignatureKey)) != public || c.ValidBefore-c.ValidAfter != 31*60 || len(c.Extensions) != 1 {
			t.Errorf("%s: the certificate is %+v", name, c)
		}
		m.wantInvalid("sign/web", body{"public_key": rsaKey}, "allowed_user_key_lengths")
		if creds := m.write("creds/hosts", body{"ip": "192.168.0.1"}); creds["username"] != "ubuntu" || creds["port"] != 2222.0 {
			t.Errorf("%s: lent %v", name, creds)
		}
	}
}

func TestImportLeavesRejectedRolesOutOfZeroAddress(t *testing.T) {
	t.Parallel()
	m := mount(t)
	mountimporttest.Import(t, m.Mounted, map[string]string{
		"config/zeroaddress": `{"roles":["hosts"]}`,
		"roles/hosts":        `{"key_type":"otp","default_user":"ubuntu","only_mondays":true}`,
	})

	m.write("roles/hosts", body{"key_type": "otp", "default_user": "ubuntu", "cidr_list": "10.0.0.0/8"})
	m.wantInvalid("creds/hosts", body{"ip": "192.168.0.1"}, "192.168.0.1")
}

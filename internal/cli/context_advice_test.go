package cli

import (
	"strings"
	"testing"
)

func TestSuggestedCommandsNameTheContext(t *testing.T) {
	prod := serve(t, map[string]answer{
		"GET sys/seal-status":            ok(`{"sealed":true,"type":"shamir","t":1,"n":1}`),
		"POST sys/storage/raft/snapshot": noContent,
		"PUT sys/init":                   ok(`{"keys_base64":["a2V5"],"root_token":"root"}`),
		"GET sys/rekey/init":             ok(`{"started":true,"nonce":"n"}`),
		"PUT sys/rekey/update":           ok(`{"complete":true,"verification_required":true}`),
		"GET sys/doctor":                 ok(`{"data":{"status":"ok","checks":[{"findings":[{"fix":"vault audit list"}]}]}}`),
		"GET a":                          ok(`{"data":{"note":"run vault status"}}`),
	})
	l := newLaptop(t)
	l.expect(0, "context add -address="+prod.url+" prod")

	l.expect(0, "operator init -context=prod", `"vault operator unseal -context=prod"`, `"vault login -context=prod"`)
	l.expect(0, "operator rekey -context=prod -nonce=n a2V5", "vault operator rekey -context=prod -target")
	l.expect(0, "operator raft snapshot restore -context=prod "+l.writeFile("snap", "data"), "vault operator unseal -context=prod")
	l.expect(0, "operator doctor -context=prod", "export VAULT_CONTEXT=prod")
	l.with("VAULT_CONTEXT=prod").expect(1, "recover -snapshot-id= a", "snapshot load -context=prod")

	for _, line := range []string{"operator init", "read -context=prod a"} {
		if got := l.expect(0, line); strings.Contains(got, "-context") {
			t.Errorf("%s: %s", line, got)
		}
	}
}

func TestDoctorNamesTheAddressForItsFixes(t *testing.T) {
	other := serve(t, map[string]answer{"GET sys/doctor": ok(`{"data":{"status":"ok","checks":[{"findings":[{"fix":"vault audit list"}]}]}}`)})

	newLaptop(t).with("VAULT_ADDR=http://127.0.0.1:0").expect(0, "operator doctor -address="+other.url, "export VAULT_ADDR="+other.url)
}

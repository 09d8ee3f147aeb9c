package commands

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestSuggestedCommandsNameTheContext(t *testing.T) {
	prod := clitest.Serve(t, map[string]clitest.Response{
		"GET sys/seal-status":            clitest.OK(`{"sealed":true,"type":"shamir","t":1,"n":1}`),
		"POST sys/storage/raft/snapshot": clitest.NoContent,
		"PUT sys/init":                   clitest.OK(`{"keys_base64":["a2V5"],"root_token":"root"}`),
		"GET sys/rekey/init":             clitest.OK(`{"started":true,"nonce":"n"}`),
		"PUT sys/rekey/update":           clitest.OK(`{"complete":true,"verification_required":true}`),
		"GET sys/doctor":                 clitest.OK(`{"data":{"status":"ok","checks":[{"findings":[{"fix":"vault audit list"}]}]}}`),
		"GET a":                          clitest.OK(`{"data":{"note":"run vault status"}}`),
	})
	l := clitest.NewLaptop(t)
	l.Expect(0, "context add -address="+prod.URL+" prod")

	l.Expect(0, "operator init -context=prod", `"vault operator unseal -context=prod"`, `"vault login -context=prod"`)
	l.Expect(0, "operator rekey -context=prod -nonce=n a2V5", "vault operator rekey -context=prod -target")
	l.Expect(0, "operator raft snapshot restore -context=prod "+l.WriteFile("snap", "data"), "vault operator unseal -context=prod")
	l.Expect(0, "operator doctor -context=prod", "export VAULT_CONTEXT=prod")
	l.With("VAULT_CONTEXT=prod").Expect(1, "recover -snapshot-id= a", "snapshot load -context=prod")

	for _, line := range []string{"operator init", "read -context=prod a"} {
		if got := l.Expect(0, line); strings.Contains(got, "-context") {
			t.Errorf("%s: %s", line, got)
		}
	}
}

func TestDoctorNamesTheAddressForItsFixes(t *testing.T) {
	other := clitest.Serve(t, map[string]clitest.Response{"GET sys/doctor": clitest.OK(`{"data":{"status":"ok","checks":[{"findings":[{"fix":"vault audit list"}]}]}}`)})

	clitest.NewLaptop(t).With("VAULT_ADDR=http://127.0.0.1:0").Expect(0, "operator doctor -address="+other.URL, "export VAULT_ADDR="+other.URL)
}

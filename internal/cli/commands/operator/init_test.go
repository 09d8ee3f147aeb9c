package operator

import (
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestInitWithSharesAmongSeveralSeals(t *testing.T) {
	const advice = `
Initial Root Token: hvs.root

Success! Vault is initialized

Save these now: they are shown only once. Give each share to a different person.

The server unseals itself. If its auto seals fail, run "vault operator unseal"
with 2 of the 2 shares. The shares also decrypt the server's disks and
snapshots, so protect the shares as you protect the data. You also need the
shares to run "vault operator generate-root", to rekey, or to change the seals.

Next, run "vault login".
`
	server := func(keys string) map[string]clitest.Response {
		return map[string]clitest.Response{
			"GET sys/seal-status": clitest.OK(`{"type":"multiseal","sealed":true,"recovery_seal":true}`),
			"PUT sys/init":        clitest.OK(`{` + keys + `,"root_token":"hvs.root","keys_also_unseal":true}`),
		}
	}
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"operator", "init", "-key-shares=2", "-key-threshold=2"},
		Responses: server(`"keys":["aa","bb"],"keys_base64":["qg==","uw=="]`),
		Stdout:    "Unseal Key 1: qg==\nUnseal Key 2: uw==\n" + advice,
		Sent: []string{"GET sys/seal-status", `PUT sys/init {"secret_shares":2,"secret_threshold":2,"stored_shares":0,"pgp_keys":null,` +
			`"recovery_shares":0,"recovery_threshold":0,"recovery_pgp_keys":null,"root_token_pgp_key":""}`},
	}, {
		Args:      []string{"operator", "init", "-recovery-shares=2", "-recovery-threshold=2"},
		Responses: server(`"recovery_keys":["aa","bb"],"recovery_keys_base64":["qg==","uw=="]`),
		Stdout:    "Recovery Key 1: qg==\nRecovery Key 2: uw==\n" + advice,
		Sent: []string{"GET sys/seal-status", `PUT sys/init {"secret_shares":0,"secret_threshold":0,"stored_shares":0,"pgp_keys":null,` +
			`"recovery_shares":2,"recovery_threshold":2,"recovery_pgp_keys":null,"root_token_pgp_key":""}`},
	}})
}

package operator

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const (
	sealedStatus   = `{"type":"shamir","initialized":true,"sealed":true,"t":3,"n":5,"progress":2,"nonce":"nonce-1","version":"1.0.0","build_date":"2026-01-01T00:00:00Z","storage_type":"raft"}`
	freshStatus    = `{"type":"shamir","initialized":false,"sealed":true,"t":0,"n":0,"progress":0,"nonce":"","version":"1.0.0","build_date":"2026-01-01T00:00:00Z","storage_type":"raft"}`
	unsealedStatus = `{"type":"shamir","initialized":true,"sealed":false,"t":3,"n":5,"progress":0,"nonce":"","version":"1.0.0","build_date":"2026-01-01T00:00:00Z",` +
		`"cluster_name":"vault-cluster-1","cluster_id":"id-1","storage_type":"raft"}`

	sealedLeader  = `{"ha_enabled":true,"is_self":false,"active_time":"0001-01-01T00:00:00Z","leader_address":"","leader_cluster_address":""}`
	activeLeader  = `{"ha_enabled":true,"is_self":true,"active_time":"2026-01-02T03:04:05.678Z","leader_address":"http://a:8200","leader_cluster_address":"https://a:8201","raft_committed_index":52,"raft_applied_index":51}`
	standbyLeader = `{"ha_enabled":true,"is_self":false,"active_time":"0001-01-01T00:00:00Z","leader_address":"http://a:8200","leader_cluster_address":"https://a:8201","raft_committed_index":52,"raft_applied_index":51}`

	sealedTable = `Key                Value
---                -----
Seal Type          shamir
Initialized        true
Sealed             true
Total Shares       5
Threshold          3
Unseal Progress    2/3
Unseal Nonce       nonce-1
Version            1.0.0
Build Date         2026-01-01T00:00:00Z
Storage Type       raft
HA Enabled         true
`
	activeTable = `Key                     Value
---                     -----
Seal Type               shamir
Initialized             true
Sealed                  false
Total Shares            5
Threshold               3
Version                 1.0.0
Build Date              2026-01-01T00:00:00Z
Storage Type            raft
Cluster Name            vault-cluster-1
Cluster ID              id-1
HA Enabled              true
HA Cluster              https://a:8201
HA Mode                 active
Active Since            2026-01-02T03:04:05.678Z
Raft Committed Index    52
Raft Applied Index      51
`
)

func TestStatus(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Name:      "active",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(unsealedStatus), "GET sys/leader": clitest.OK(activeLeader)},
		Stdout:    activeTable,
	}, {
		Name:      "standby",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(unsealedStatus), "GET sys/leader": clitest.OK(standbyLeader)},
		Stdout: strings.Replace(activeTable, "HA Mode                 active\nActive Since            2026-01-02T03:04:05.678Z",
			"HA Mode                 standby\nActive Node Address     http://a:8200", 1),
	}, {
		Name:      "standby without a leader",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(unsealedStatus), "GET sys/leader": clitest.OK(sealedLeader)},
		Stdout: `Key                    Value
---                    -----
Seal Type              shamir
Initialized            true
Sealed                 false
Total Shares           5
Threshold              3
Version                1.0.0
Build Date             2026-01-01T00:00:00Z
Storage Type           raft
Cluster Name           vault-cluster-1
Cluster ID             id-1
HA Enabled             true
HA Cluster             n/a
HA Mode                standby
Active Node Address    <none>
`,
	}, {
		Name:      "sealed",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(sealedStatus), "GET sys/leader": clitest.OK(sealedLeader)},
		Code:      2,
		Stdout:    sealedTable,
	}, {
		Name:      "sealed, and the server tells no leader",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(sealedStatus), "GET sys/leader": {Status: 503, Body: `{"errors":["Vault is sealed"]}`}},
		Code:      2,
		Stdout:    sealedTable,
	}, {
		Name:      "not initialized",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(freshStatus), "GET sys/leader": clitest.OK(sealedLeader)},
		Code:      2,
		Stdout: strings.NewReplacer("Initialized        true", "Initialized        false", "Shares       5", "Shares       0",
			"Threshold          3", "Threshold          0", "2/3", "0/0", "nonce-1", "n/a").Replace(sealedTable),
	}, {
		Name:      "JSON",
		Args:      []string{"status", "-format=json"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(sealedStatus), "GET sys/leader": clitest.OK(sealedLeader)},
		Code:      2,
		Stdout: `{
  "type": "shamir",
  "initialized": true,
  "sealed": true,
  "t": 3,
  "n": 5,
  "progress": 2,
  "nonce": "nonce-1",
  "version": "1.0.0",
  "build_date": "2026-01-01T00:00:00Z",
  "migration": false,
  "recovery_seal": false,
  "storage_type": "raft",
  "ha_enabled": true,
  "active_time": "0001-01-01T00:00:00Z"
}
`,
	}, {
		Name:      "error",
		Args:      []string{"status"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": {Status: 400, Body: `{"errors":["node is busy"]}`}},
		Code:      1,
		Stderr:    "Error checking seal status: Error making API request.\n\nURL: GET {url}/v1/sys/seal-status\nCode: 400. Errors:\n\n* node is busy\n",
	}})
}

const initAnswer = `{"keys":["aa","bb","cc"],"keys_base64":["qg==","uw==","zA=="],"root_token":"hvs.root"}`

func TestOperatorInit(t *testing.T) {
	fresh := map[string]clitest.Response{"GET sys/seal-status": clitest.OK(freshStatus), "PUT sys/init": clitest.OK(initAnswer), "GET sys/init": clitest.OK(`{"initialized":false}`)}
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"operator", "init"},
		Responses: fresh,
		Stdout: `Unseal Key 1: qg==
Unseal Key 2: uw==
Unseal Key 3: zA==

Initial Root Token: hvs.root

Save these now: they are shown only once. Give each share to a different person.

The server is sealed, and is sealed again after every restart. Unsealing takes
3 of the 5 shares. If fewer than 3 remain, the data can never be decrypted.

Next, run "vault operator unseal" with one share at a time, then "vault login".
To replace the shares later, run "vault operator rekey".
`,
		Sent: []string{"GET sys/seal-status", `PUT sys/init {"secret_shares":5,"secret_threshold":3,"stored_shares":0,"pgp_keys":null,` +
			`"recovery_shares":0,"recovery_threshold":0,"recovery_pgp_keys":null,"root_token_pgp_key":""}`},
	}, {
		Args:      []string{"operator", "init", "-n=3", "-key-threshold", "2", "-format=json"},
		Responses: fresh,
		Stdout: `{
  "unseal_keys_b64": [
    "qg==",
    "uw==",
    "zA=="
  ],
  "unseal_keys_hex": [
    "aa",
    "bb",
    "cc"
  ],
  "unseal_shares": 3,
  "unseal_threshold": 2,
  "recovery_keys_b64": [],
  "recovery_keys_hex": [],
  "recovery_keys_shares": 0,
  "recovery_keys_threshold": 0,
  "root_token": "hvs.root"
}
`,
		Sent: []string{"GET sys/seal-status", `PUT sys/init {"secret_shares":3,"secret_threshold":2,"stored_shares":0,"pgp_keys":null,` +
			`"recovery_shares":0,"recovery_threshold":0,"recovery_pgp_keys":null,"root_token_pgp_key":""}`},
	}, {
		Name: "init of a server that unseals itself",
		Args: []string{"operator", "init"},
		Responses: map[string]clitest.Response{
			"GET sys/seal-status": clitest.OK(`{"type":"transit","recovery_seal":true,"sealed":true}`),
			"PUT sys/init":        clitest.OK(`{"recovery_keys":["aa"],"recovery_keys_base64":["qg=="],"root_token":"hvs.root"}`),
		},
		Stdout: `Recovery Key 1: qg==

Initial Root Token: hvs.root

Success! Vault is initialized

Save these now: they are shown only once. Give each share to a different person.

The server unseals itself with its auto seal. Never delete the seal's key: without
it, even the shares cannot decrypt the data. You need 3 of the 5 shares to
run "vault operator generate-root", to rekey, or to change the seal.

Next, run "vault login".
`,
		Sent: []string{"GET sys/seal-status", `PUT sys/init {"secret_shares":0,"secret_threshold":0,"stored_shares":0,"pgp_keys":null,` +
			`"recovery_shares":5,"recovery_threshold":3,"recovery_pgp_keys":null,"root_token_pgp_key":""}`},
	}, {
		Args:      []string{"operator", "init", "-status"},
		Responses: fresh,
		Code:      2,
		Stdout:    "Vault is not initialized\n",
	}, {
		Name:      "init -status of an initialized server",
		Args:      []string{"operator", "init", "-status"},
		Responses: map[string]clitest.Response{"GET sys/init": clitest.OK(`{"initialized":true}`)},
		Stdout:    "Vault is initialized\n",
	}, {
		Name:      "init -status fails",
		Args:      []string{"operator", "init", "-status"},
		Responses: map[string]clitest.Response{"GET sys/init": {Status: 400, Body: `{"errors":["busy"]}`}},
		Code:      1,
		Stderr:    "Error checking initialization status: Error making API request.\n\nURL: GET {url}/v1/sys/init\nCode: 400. Errors:\n\n* busy\n",
	}, {
		Name:      "init twice",
		Args:      []string{"operator", "init"},
		Responses: map[string]clitest.Response{"GET sys/seal-status": clitest.OK(unsealedStatus), "PUT sys/init": {Status: 400, Body: `{"errors":["Vault is already initialized"]}`}},
		Code:      2,
		Stderr:    "Error initializing: Error making API request.\n\nURL: PUT {url}/v1/sys/init\nCode: 400. Errors:\n\n* Vault is already initialized\n",
	}, {
		Args:      []string{"operator", "init", "-pgp-keys=keybase:ada"},
		Responses: fresh,
		Code:      1,
		Stderr:    "Error reading PGP key \"keybase:ada\": Keybase is not supported; save the key in a file and pass the file name\n",
	}})
}

func TestOperatorUnseal(t *testing.T) {
	answers := map[string]clitest.Response{"GET sys/seal-status": clitest.OK(sealedStatus), "PUT sys/unseal": clitest.OK(sealedStatus), "GET sys/leader": clitest.OK(sealedLeader)}
	want := `PUT sys/unseal {"key":"share-1","reset":false,"migrate":false}`
	typed, interrupted := "share-1\n", "^C"
	for _, tc := range []struct {
		name     string
		args     []string
		stdin    string
		password *string
		code     int
		stderr   string
		sent     string
	}{
		{"argument", []string{"share-1"}, "", nil, 0, "", want},
		{"dash", []string{"-"}, "share-1\n", &typed, 0, "", want},
		{"pipe", nil, "share-1\n", nil, 0, "", want},
		{"prompt", nil, "", &typed, 0, "Unseal Key (will be hidden): \n", want},
		{"reset", []string{"-reset"}, "", nil, 0, "", `PUT sys/unseal {"key":"","reset":true,"migrate":false}`},
		{"empty pipe", nil, "", nil, 1, "Unseal Key is missing: stdin is empty and not a terminal. Pass the value as an argument, or pipe it in\n", ""},
		{"interrupted", nil, "", &interrupted, 1, "Unseal Key (will be hidden): \nError reading the unseal key: interrupted\n", ""},
		{"non-interactive", []string{"-non-interactive"}, "", &typed, 1,
			"Unseal Key is missing, and -non-interactive disables the prompt: pass the value as an argument, or pipe it in\n", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			server := clitest.Serve(t, answers)
			term := clitest.NewTerminal(t, server)
			term.Stdin, term.Password = tc.stdin, tc.password
			got := term.Run(append([]string{"operator", "unseal"}, tc.args...)...)
			if got.Code != tc.code || got.Stderr != tc.stderr {
				t.Errorf("%+v, want code %d, stderr %q", got, tc.code, tc.stderr)
			}
			if tc.code == 0 && got.Stdout != sealedTable {
				t.Errorf("stdout\n%s\nwant\n%s", got.Stdout, sealedTable)
			}
			lines := slices.DeleteFunc(server.Lines(), func(line string) bool { return line == "GET sys/seal-status" })
			if sent := strings.Join(lines[:min(1, len(lines))], ""); sent != tc.sent {
				t.Errorf("sent %s, want %s", sent, tc.sent)
			}
		})
	}
}

func TestRestoredSnapshotIsShownBeforeTheFirstKey(t *testing.T) {
	restored := `{"type":"shamir","initialized":true,"sealed":true,"t":3,"n":5,"warnings":["Restored from March."],"restore":{"state":"restored",` +
		`"snapshot":{"id":"3-42-1","created":"2026-03-01T12:00:00Z","cluster_id":"id","cluster_name":"prod","source":"upload"}}}`
	term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{"GET sys/seal-status": clitest.OK(restored), "PUT sys/unseal": clitest.OK(sealedStatus), "GET sys/leader": clitest.OK(sealedLeader)}))
	want := "Restore restored Snapshot Taken 2026-03-01T12:00:00Z Snapshot Cluster Name prod Snapshot Cluster ID id Snapshot Source upload"
	if got := term.Run("status"); !strings.Contains(strings.Join(strings.Fields(got.Stdout), " "), want) {
		t.Errorf("status: %+v", got)
	}
	term.Password = new("share-1\n")
	if before, _, prompted := strings.Cut(term.Run("operator", "unseal").Stderr, "Unseal Key"); !prompted || !strings.Contains(before, "Restored from March.") {
		t.Errorf("before the prompt: %q", before)
	}
}

func TestOperatorUnsealWithAWrongShare(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"operator", "unseal", "wrong"},
		Responses: map[string]clitest.Response{"PUT sys/unseal": {Status: 400, Body: `{"errors":["'key' must be a valid hex or base64 string"]}`}},
		Code:      2,
		Stderr: "Error unsealing: Error making API request.\n\nURL: PUT {url}/v1/sys/unseal\nCode: 400. Errors:\n\n" +
			"* 'key' must be a valid hex or base64 string\n",
	}})
}

func TestOperatorCommands(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"operator", "seal"},
		Responses: map[string]clitest.Response{"PUT sys/seal": clitest.NoContent},
		Stdout:    "Success! Vault is sealed.\n",
	}, {
		Args:      []string{"operator", "step-down"},
		Responses: map[string]clitest.Response{"PUT sys/step-down": clitest.NoContent},
		Stdout:    "Success! Stepped down: {url}\n",
	}, {
		Args:      []string{"operator", "key-status"},
		Responses: map[string]clitest.Response{"GET sys/key-status": clitest.OK(`{"data":{"term":2,"install_time":"2026-01-02T03:04:05Z","encryptions":42}}`)},
		Stdout:    "Key Term            2\nInstall Time        02 Jan 26 03:04 UTC\nEncryption Count    42\n",
	}, {
		Args: []string{"operator", "members"},
		Responses: map[string]clitest.Response{"GET sys/ha-status": clitest.OK(`{"nodes":[{"hostname":"h1","api_address":"http://a:8200","cluster_address":"https://a:8201",` +
			`"active_node":true,"last_echo":null,"version":"1.0.0"},{"hostname":"h2","api_address":"http://b:8200","cluster_address":"https://b:8201",` +
			`"active_node":false,"last_echo":"2026-01-02T03:04:05.5Z","version":"1.0.0"}]}`)},
		Stdout: `Host Name    API Address      Cluster Address    Active Node    Version    Upgrade Version    Redundancy Zone    Last Echo
---------    -----------      ---------------    -----------    -------    ---------------    ---------------    ---------
h1           http://a:8200    https://a:8201     true           1.0.0      n/a                n/a                n/a
h2           http://b:8200    https://b:8201     false          1.0.0      n/a                n/a                2026-01-02T03:04:05Z
`,
	}, {
		Args: []string{"operator", "raft", "list-peers"},
		Responses: map[string]clitest.Response{"GET sys/storage/raft/configuration": clitest.OK(`{"data":{"config":{"index":1,"servers":[` +
			`{"address":"a:8201","leader":true,"node_id":"n1","protocol_version":"3","voter":true},` +
			`{"address":"b:8201","leader":false,"node_id":"n2","protocol_version":"3","voter":false}]}}}`)},
		Stdout: `Node    Address    State       Voter
----    -------    -----       -----
n1      a:8201     leader      true
n2      b:8201     follower    false
`,
	}})
}

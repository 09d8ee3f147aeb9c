package admin

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

const (
	mountList = `{"data":{"cubbyhole/":{"type":"cubbyhole","accessor":"cubbyhole_1","description":"per-token private secret storage","local":true,"uuid":"u1",` +
		`"config":{"default_lease_ttl":0,"max_lease_ttl":0,"force_no_cache":false},"options":null,"running_plugin_version":"v1"},` +
		`"secret/":{"type":"kv","accessor":"kv_2","description":"","uuid":"u2","config":{"default_lease_ttl":0,"max_lease_ttl":7200,"force_no_cache":false},` +
		`"options":{"version":"2"},"running_plugin_version":"v1"}}}`
	authList = `{"data":{"kubernetes/":{"type":"kubernetes","accessor":"auth_kubernetes_1","description":"","uuid":"u1",` +
		`"config":{"default_lease_ttl":0,"max_lease_ttl":0,"token_type":"default-service"}},` +
		`"token/":{"type":"token","accessor":"auth_token_1","description":"token based credentials","uuid":"u2",` +
		`"config":{"default_lease_ttl":0,"max_lease_ttl":0,"token_type":"default-service"}}}}`
)

func TestSecrets(t *testing.T) {
	config := `"config":{"options":null,"default_lease_ttl":"","max_lease_ttl":"","force_no_cache":false}`
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"secrets", "enable", "-path=secret", "kv-v2"},
		Responses: map[string]clitest.Response{"POST sys/mounts/secret": clitest.NoContent},
		Stdout:    "Success! Enabled the kv-v2 secrets engine at: secret/\n",
		Sent: []string{`POST sys/mounts/secret {"type":"kv","description":"",` + config +
			`,"local":false,"seal_wrap":false,"external_entropy_access":false,"options":{"version":"2"}}`},
	}, {
		Args:      []string{"secrets", "enable", "-version=2", "kv"},
		Responses: map[string]clitest.Response{"POST sys/mounts/kv": clitest.NoContent},
		Stdout:    "Success! Enabled the kv secrets engine at: kv/\n",
		Sent: []string{`POST sys/mounts/kv {"type":"kv","description":"",` + config +
			`,"local":false,"seal_wrap":false,"external_entropy_access":false,"options":{"version":"2"}}`},
	}, {
		Args: []string{"secrets", "enable", "-path=db/prod/", "-description=the db", "-default-lease-ttl=30m", "-max-lease-ttl=3600",
			"-local", "-seal-wrap", "-options=a=b", "database"},
		Responses: map[string]clitest.Response{"POST sys/mounts/db/prod": clitest.NoContent},
		Stdout:    "Success! Enabled the database secrets engine at: db/prod/\n",
		Sent: []string{`POST sys/mounts/db/prod {"type":"database","description":"the db",` +
			`"config":{"options":null,"default_lease_ttl":"30m0s","max_lease_ttl":"1h0m0s","force_no_cache":false},` +
			`"local":true,"seal_wrap":true,"external_entropy_access":false,"options":{"a":"b"}}`},
	}, {
		Name:      "secrets enable twice",
		Args:      []string{"secrets", "enable", "kv"},
		Responses: map[string]clitest.Response{"POST sys/mounts/kv": {Status: 400, Body: `{"errors":["path is already in use at kv/"]}`}},
		Code:      2,
		Stderr: "Error enabling: Error making API request.\n\nURL: POST {url}/v1/sys/mounts/kv\nCode: 400. Errors:\n\n" +
			"* path is already in use at kv/\n",
	}, {
		Args:      []string{"secrets", "list"},
		Responses: map[string]clitest.Response{"GET sys/mounts": clitest.OK(mountList)},
		Stdout: `Path          Type         Accessor       Description
----          ----         --------       -----------
cubbyhole/    cubbyhole    cubbyhole_1    per-token private secret storage
secret/       kv           kv_2           n/a
`,
	}, {
		Args:      []string{"secrets", "list", "-detailed"},
		Responses: map[string]clitest.Response{"GET sys/mounts": clitest.OK(mountList)},
		Stdout: `Path          Plugin       Accessor       Default TTL    Max TTL    Force No Cache    Replication    Seal Wrap    External Entropy Access    Options           Description                         UUID    Version    Running Version    Running SHA256    Deprecation Status
----          ------       --------       -----------    -------    --------------    -----------    ---------    -----------------------    -------           -----------                         ----    -------    ---------------    --------------    ------------------
cubbyhole/    cubbyhole    cubbyhole_1    n/a            n/a        false             local          false        false                      map[]             per-token private secret storage    u1      n/a        v1                 n/a               n/a
secret/       kv           kv_2           system         7200       false             replicated     false        false                      map[version:2]    n/a                                 u2      n/a        v1                 n/a               n/a
`,
	}, {
		Args:      []string{"secrets", "disable", "secret/"},
		Responses: map[string]clitest.Response{"DELETE sys/mounts/secret": clitest.NoContent},
		Stdout:    "Success! No secrets engine is enabled any more at: secret/\n",
	}, {
		Args:      []string{"secrets", "tune", "-default-lease-ttl=72h", "-description=", "db"},
		Responses: map[string]clitest.Response{"POST sys/mounts/db/tune": clitest.NoContent},
		Stdout:    "Success! Tuned the secrets engine at: db/\n",
		Sent:      []string{`POST sys/mounts/db/tune {"default_lease_ttl":"72h0m0s","description":""}`},
	}, {
		Args: []string{"secrets", "move", "db", "db-prod"},
		Responses: map[string]clitest.Response{
			"POST sys/remount":          clitest.OK(`{"data":{"migration_id":"m1"}}`),
			"GET sys/remount/status/m1": clitest.OK(`{"data":{"migration_id":"m1","migration_info":{"status":"success"}}}`),
		},
		Stdout: "Moving secrets engine db/ to db-prod/ (migration ID m1)\n" +
			"Success! Moved secrets engine db/ to db-prod/. Update the policies that name the old path.\n",
		Sent: []string{`POST sys/remount {"from":"db/","to":"db-prod/"}`, "GET sys/remount/status/m1"},
	}, {
		Name: "secrets move fails",
		Args: []string{"secrets", "move", "db", "db-prod"},
		Responses: map[string]clitest.Response{
			"POST sys/remount":          clitest.OK(`{"data":{"migration_id":"m1"}}`),
			"GET sys/remount/status/m1": clitest.OK(`{"data":{"migration_id":"m1","migration_info":{"status":"failure"}}}`),
		},
		Code:   2,
		Stdout: "Moving secrets engine db/ to db-prod/ (migration ID m1)\n",
		Stderr: "Error moving secrets engine db/ to db-prod/ (migration ID m1): the server could not move the mount; see the server's log\n",
	}})
}

func TestAuth(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"auth", "enable", "kubernetes"},
		Responses: map[string]clitest.Response{"POST sys/auth/kubernetes": clitest.NoContent},
		Stdout:    "Success! Enabled kubernetes auth method at: kubernetes/\n",
		Sent: []string{`POST sys/auth/kubernetes {"type":"kubernetes","description":"","config":{"options":null,"default_lease_ttl":"",` +
			`"max_lease_ttl":"","force_no_cache":false},"local":false,"seal_wrap":false,"external_entropy_access":false,"options":null}`},
	}, {
		Args:      []string{"auth", "enable", "-path=auth/prod", "-token-type=batch", "kubernetes"},
		Responses: map[string]clitest.Response{"POST sys/auth/prod": clitest.NoContent},
		Stdout:    "Success! Enabled kubernetes auth method at: prod/\n",
	}, {
		Args:      []string{"auth", "list"},
		Responses: map[string]clitest.Response{"GET sys/auth": clitest.OK(authList)},
		Stdout: `Path           Type          Accessor             Description                Version
----           ----          --------             -----------                -------
kubernetes/    kubernetes    auth_kubernetes_1    n/a                        n/a
token/         token         auth_token_1         token based credentials    n/a
`,
	}, {
		Args:      []string{"auth", "list", "-detailed"},
		Responses: map[string]clitest.Response{"GET sys/auth": clitest.OK(authList)},
		Stdout: `Path           Plugin        Accessor             Default TTL    Max TTL    Token Type         Replication    Seal Wrap    External Entropy Access    Options    Description                UUID    Version    Running Version    Running SHA256    Deprecation Status
----           ------        --------             -----------    -------    ----------         -----------    ---------    -----------------------    -------    -----------                ----    -------    ---------------    --------------    ------------------
kubernetes/    kubernetes    auth_kubernetes_1    system         system     default-service    replicated     false        false                      map[]      n/a                        u1      n/a        n/a                n/a               n/a
token/         token         auth_token_1         system         system     default-service    replicated     false        false                      map[]      token based credentials    u2      n/a        n/a                n/a               n/a
`,
	}, {
		Args:      []string{"auth", "disable", "auth/kubernetes"},
		Responses: map[string]clitest.Response{"DELETE sys/auth/kubernetes": clitest.NoContent},
		Stdout:    "Success! No auth method is enabled any more at: kubernetes/\n",
	}, {
		Args:      []string{"auth", "tune", "-token-type=default-batch", "-listing-visibility=unauth", "kubernetes/"},
		Responses: map[string]clitest.Response{"POST sys/mounts/auth/kubernetes/tune": clitest.NoContent},
		Stdout:    "Success! Tuned the auth method at: kubernetes/\n",
		Sent:      []string{`POST sys/mounts/auth/kubernetes/tune {"listing_visibility":"unauth","token_type":"default-batch"}`},
	}})
}

func TestMountListJSON(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{"GET sys/mounts": clitest.OK(mountList)})
	got := clitest.NewTerminal(t, server).Run("secrets", "list", "-format=json")
	if got.Code != 0 || !strings.HasPrefix(got.Stdout, "{\n  \"cubbyhole/\": {\n    \"uuid\": \"u1\",\n    \"type\": \"cubbyhole\",") {
		t.Errorf("%+v", got)
	}
}

func TestLease(t *testing.T) {
	clitest.RunGolden(t, []clitest.GoldenCase{{
		Args:      []string{"lease", "lookup", "db/creds/app/1"},
		Responses: map[string]clitest.Response{"PUT sys/leases/lookup": clitest.OK(`{"data":{"expire_time":"2026-01-02T03:04:05Z","id":"db/creds/app/1","ttl":3599}}`)},
		Stdout:    "Key            Value\n---            -----\nexpire_time    2026-01-02T03:04:05Z\nid             db/creds/app/1\nttl            59m59s\n",
	}, {
		Args:      []string{"lease", "renew", "-increment=60", "db/creds/app/1"},
		Responses: map[string]clitest.Response{"PUT sys/leases/renew": clitest.OK(`{"lease_id":"db/creds/app/1","lease_duration":60,"renewable":true}`)},
		Stdout:    "Key                Value\n---                -----\nlease_id           db/creds/app/1\nlease_duration     1m\nlease_renewable    true\n",
		Sent:      []string{`PUT sys/leases/renew {"increment":60,"lease_id":"db/creds/app/1"}`},
	}, {
		Args:      []string{"lease", "revoke", "db/creds/app/1"},
		Responses: map[string]clitest.Response{"PUT sys/leases/revoke/db/creds/app/1": clitest.NoContent},
		Stdout:    "Success! The server accepted the revocation. To wait for it to finish, pass -sync.\n",
	}, {
		Args:      []string{"lease", "revoke", "-sync", "-prefix", "db/"},
		Responses: map[string]clitest.Response{"PUT sys/leases/revoke-prefix/db": clitest.NoContent},
		Stdout:    "Success! Revoked all leases under: db/\n",
		Sent:      []string{`PUT sys/leases/revoke-prefix/db {"sync":true}`},
	}, {
		Args:      []string{"lease", "revoke", "-force", "-prefix", "db/"},
		Responses: map[string]clitest.Response{"PUT sys/leases/revoke-force/db": clitest.NoContent},
		Stdout:    "Success! Removed all leases that match: db/\n",
		Stderr:    "WARNING! -force deletes a lease even if its credential cannot be revoked. Check for credentials that still exist, such as database users, and remove them yourself.\n",
	}, {
		Args:      []string{"secrets", "disable", "db"},
		Responses: map[string]clitest.Response{"DELETE sys/mounts/db": clitest.OK(`{"warnings":["1 of 2 leases are not revoked yet"]}`)},
		Stdout:    "Success! No secrets engine is enabled any more at: db/\n",
		Stderr:    "WARNING! 1 of 2 leases are not revoked yet\n",
	}, {
		Args:   []string{"lease", "revoke", "-f", "db/"},
		Code:   1,
		Stderr: "-force works only on a prefix: add -prefix\n",
	}})
}

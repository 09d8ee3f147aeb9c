package cli

import (
	"strings"
	"testing"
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
	runGolden(t, []goldenCase{{
		args:    []string{"secrets", "enable", "-path=secret", "kv-v2"},
		answers: map[string]answer{"POST sys/mounts/secret": noContent},
		stdout:  "Success! Enabled the kv-v2 secrets engine at: secret/\n",
		sent: []string{`POST sys/mounts/secret {"type":"kv","description":"",` + config +
			`,"local":false,"seal_wrap":false,"external_entropy_access":false,"options":{"version":"2"}}`},
	}, {
		args:    []string{"secrets", "enable", "-version=2", "kv"},
		answers: map[string]answer{"POST sys/mounts/kv": noContent},
		stdout:  "Success! Enabled the kv secrets engine at: kv/\n",
		sent: []string{`POST sys/mounts/kv {"type":"kv","description":"",` + config +
			`,"local":false,"seal_wrap":false,"external_entropy_access":false,"options":{"version":"2"}}`},
	}, {
		args: []string{"secrets", "enable", "-path=db/prod/", "-description=the db", "-default-lease-ttl=30m", "-max-lease-ttl=3600",
			"-local", "-seal-wrap", "-options=a=b", "database"},
		answers: map[string]answer{"POST sys/mounts/db/prod": noContent},
		stdout:  "Success! Enabled the database secrets engine at: db/prod/\n",
		sent: []string{`POST sys/mounts/db/prod {"type":"database","description":"the db",` +
			`"config":{"options":null,"default_lease_ttl":"30m0s","max_lease_ttl":"1h0m0s","force_no_cache":false},` +
			`"local":true,"seal_wrap":true,"external_entropy_access":false,"options":{"a":"b"}}`},
	}, {
		name:    "secrets enable twice",
		args:    []string{"secrets", "enable", "kv"},
		answers: map[string]answer{"POST sys/mounts/kv": {400, `{"errors":["path is already in use at kv/"]}`}},
		code:    2,
		stderr: "Error enabling: Error making API request.\n\nURL: POST {url}/v1/sys/mounts/kv\nCode: 400. Errors:\n\n" +
			"* path is already in use at kv/\n",
	}, {
		args:    []string{"secrets", "list"},
		answers: map[string]answer{"GET sys/mounts": ok(mountList)},
		stdout: `Path          Type         Accessor       Description
----          ----         --------       -----------
cubbyhole/    cubbyhole    cubbyhole_1    per-token private secret storage
secret/       kv           kv_2           n/a
`,
	}, {
		args:    []string{"secrets", "list", "-detailed"},
		answers: map[string]answer{"GET sys/mounts": ok(mountList)},
		stdout: `Path          Plugin       Accessor       Default TTL    Max TTL    Force No Cache    Replication    Seal Wrap    External Entropy Access    Options           Description                         UUID    Version    Running Version    Running SHA256    Deprecation Status
----          ------       --------       -----------    -------    --------------    -----------    ---------    -----------------------    -------           -----------                         ----    -------    ---------------    --------------    ------------------
cubbyhole/    cubbyhole    cubbyhole_1    n/a            n/a        false             local          false        false                      map[]             per-token private secret storage    u1      n/a        v1                 n/a               n/a
secret/       kv           kv_2           system         7200       false             replicated     false        false                      map[version:2]    n/a                                 u2      n/a        v1                 n/a               n/a
`,
	}, {
		args:    []string{"secrets", "disable", "secret/"},
		answers: map[string]answer{"DELETE sys/mounts/secret": noContent},
		stdout:  "Success! No secrets engine is enabled any more at: secret/\n",
	}, {
		args:    []string{"secrets", "tune", "-default-lease-ttl=72h", "-description=", "db"},
		answers: map[string]answer{"POST sys/mounts/db/tune": noContent},
		stdout:  "Success! Tuned the secrets engine at: db/\n",
		sent:    []string{`POST sys/mounts/db/tune {"default_lease_ttl":"72h0m0s","description":""}`},
	}, {
		args: []string{"secrets", "move", "db", "db-prod"},
		answers: map[string]answer{
			"POST sys/remount":          ok(`{"data":{"migration_id":"m1"}}`),
			"GET sys/remount/status/m1": ok(`{"data":{"migration_id":"m1","migration_info":{"status":"success"}}}`),
		},
		stdout: "Moving secrets engine db/ to db-prod/ (migration ID m1)\n" +
			"Success! Moved secrets engine db/ to db-prod/. Update the policies that name the old path.\n",
		sent: []string{`POST sys/remount {"from":"db/","to":"db-prod/"}`, "GET sys/remount/status/m1"},
	}, {
		name: "secrets move fails",
		args: []string{"secrets", "move", "db", "db-prod"},
		answers: map[string]answer{
			"POST sys/remount":          ok(`{"data":{"migration_id":"m1"}}`),
			"GET sys/remount/status/m1": ok(`{"data":{"migration_id":"m1","migration_info":{"status":"failure"}}}`),
		},
		code:   2,
		stdout: "Moving secrets engine db/ to db-prod/ (migration ID m1)\n",
		stderr: "Error moving secrets engine db/ to db-prod/ (migration ID m1): the server could not move the mount; see the server's log\n",
	}})
}

func TestAuth(t *testing.T) {
	runGolden(t, []goldenCase{{
		args:    []string{"auth", "enable", "kubernetes"},
		answers: map[string]answer{"POST sys/auth/kubernetes": noContent},
		stdout:  "Success! Enabled kubernetes auth method at: kubernetes/\n",
		sent: []string{`POST sys/auth/kubernetes {"type":"kubernetes","description":"","config":{"options":null,"default_lease_ttl":"",` +
			`"max_lease_ttl":"","force_no_cache":false},"local":false,"seal_wrap":false,"external_entropy_access":false,"options":null}`},
	}, {
		args:    []string{"auth", "enable", "-path=auth/prod", "-token-type=batch", "kubernetes"},
		answers: map[string]answer{"POST sys/auth/prod": noContent},
		stdout:  "Success! Enabled kubernetes auth method at: prod/\n",
	}, {
		args:    []string{"auth", "list"},
		answers: map[string]answer{"GET sys/auth": ok(authList)},
		stdout: `Path           Type          Accessor             Description                Version
----           ----          --------             -----------                -------
kubernetes/    kubernetes    auth_kubernetes_1    n/a                        n/a
token/         token         auth_token_1         token based credentials    n/a
`,
	}, {
		args:    []string{"auth", "list", "-detailed"},
		answers: map[string]answer{"GET sys/auth": ok(authList)},
		stdout: `Path           Plugin        Accessor             Default TTL    Max TTL    Token Type         Replication    Seal Wrap    External Entropy Access    Options    Description                UUID    Version    Running Version    Running SHA256    Deprecation Status
----           ------        --------             -----------    -------    ----------         -----------    ---------    -----------------------    -------    -----------                ----    -------    ---------------    --------------    ------------------
kubernetes/    kubernetes    auth_kubernetes_1    system         system     default-service    replicated     false        false                      map[]      n/a                        u1      n/a        n/a                n/a               n/a
token/         token         auth_token_1         system         system     default-service    replicated     false        false                      map[]      token based credentials    u2      n/a        n/a                n/a               n/a
`,
	}, {
		args:    []string{"auth", "disable", "auth/kubernetes"},
		answers: map[string]answer{"DELETE sys/auth/kubernetes": noContent},
		stdout:  "Success! No auth method is enabled any more at: kubernetes/\n",
	}, {
		args:    []string{"auth", "tune", "-token-type=default-batch", "-listing-visibility=unauth", "kubernetes/"},
		answers: map[string]answer{"POST sys/mounts/auth/kubernetes/tune": noContent},
		stdout:  "Success! Tuned the auth method at: kubernetes/\n",
		sent:    []string{`POST sys/mounts/auth/kubernetes/tune {"listing_visibility":"unauth","token_type":"default-batch"}`},
	}})
}

func TestMountListJSON(t *testing.T) {
	server := serve(t, map[string]answer{"GET sys/mounts": ok(mountList)})
	got := newTerminal(t, server).run("secrets", "list", "-format=json")
	if got.code != 0 || !strings.HasPrefix(got.stdout, "{\n  \"cubbyhole/\": {\n    \"uuid\": \"u1\",\n    \"type\": \"cubbyhole\",") {
		t.Errorf("%+v", got)
	}
}

func TestLease(t *testing.T) {
	runGolden(t, []goldenCase{{
		args:    []string{"lease", "lookup", "db/creds/app/1"},
		answers: map[string]answer{"PUT sys/leases/lookup": ok(`{"data":{"expire_time":"2026-01-02T03:04:05Z","id":"db/creds/app/1","ttl":3599}}`)},
		stdout:  "Key            Value\n---            -----\nexpire_time    2026-01-02T03:04:05Z\nid             db/creds/app/1\nttl            59m59s\n",
	}, {
		args:    []string{"lease", "renew", "-increment=60", "db/creds/app/1"},
		answers: map[string]answer{"PUT sys/leases/renew": ok(`{"lease_id":"db/creds/app/1","lease_duration":60,"renewable":true}`)},
		stdout:  "Key                Value\n---                -----\nlease_id           db/creds/app/1\nlease_duration     1m\nlease_renewable    true\n",
		sent:    []string{`PUT sys/leases/renew {"increment":60,"lease_id":"db/creds/app/1"}`},
	}, {
		args:    []string{"lease", "revoke", "db/creds/app/1"},
		answers: map[string]answer{"PUT sys/leases/revoke/db/creds/app/1": noContent},
		stdout:  "Success! The server accepted the revocation. To wait for it to finish, pass -sync.\n",
	}, {
		args:    []string{"lease", "revoke", "-sync", "-prefix", "db/"},
		answers: map[string]answer{"PUT sys/leases/revoke-prefix/db": noContent},
		stdout:  "Success! Revoked all leases under: db/\n",
		sent:    []string{`PUT sys/leases/revoke-prefix/db {"sync":true}`},
	}, {
		args:    []string{"lease", "revoke", "-force", "-prefix", "db/"},
		answers: map[string]answer{"PUT sys/leases/revoke-force/db": noContent},
		stdout:  "Success! Removed all leases that match: db/\n",
		stderr:  "WARNING! -force deletes a lease even if its credential cannot be revoked. Check for credentials that still exist, such as database users, and remove them yourself.\n",
	}, {
		args:    []string{"secrets", "disable", "db"},
		answers: map[string]answer{"DELETE sys/mounts/db": ok(`{"warnings":["1 of 2 leases are not revoked yet"]}`)},
		stdout:  "Success! No secrets engine is enabled any more at: db/\n",
		stderr:  "WARNING! 1 of 2 leases are not revoked yet\n",
	}, {
		args:   []string{"lease", "revoke", "-f", "db/"},
		code:   1,
		stderr: "-force works only on a prefix: add -prefix\n",
	}})
}

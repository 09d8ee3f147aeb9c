package server

import (
	"fmt"
	"testing"
)

func TestMistakenRecoverKeepsTheLiveValue(t *testing.T) {
	r := startRecovering(t)
	r.put("kv/a", `{"v":"old"}`)
	r.load(r.save())
	r.put("kv/a", `{"v":"new"}`)
	r.put("pki/roles/a", `{"ttl":200}`)
	for _, request := range [][]string{ // path, body, headers
		{"kv/a?dry_run=true&recover_snapshot_id=" + r.id, ""},
		{"kv/a?keep_existing=true", "", "X-Vault-Recover-Snapshot-Id", r.id},
		{"kv/a?recover_snapshot_id=", `{"dry_run":true}`},
		{"pki/roles/a?recover_snapshot_id=", `{"dry_run":true}`},
		{"kv/a", `{"keep_existing":true}`, "X-Vault-Recover-Snapshot-Id", ""},
		{"kv/a", `{"dry_run":true,"recover_snapshot_id":"` + r.id + `"}`},
	} {
		if w := r.send("POST", request[0], r.root, request[1], request[2:]...); w.Code != 400 {
			t.Errorf("%q: %d %s", request, w.Code, w.Body)
		}
	}
	r.has(r.live("kv/a")+r.live("pki/roles/a"), `{"v":"new"}`, `"ttl":200`)

	// These are ordinary writes.
	r.put("kv/b", `{"dry_run":true}`)
	r.send("POST", "kv/c?recover_snapshot_id=", r.root, `{"dry_run":true,"v":1}`)
	r.has(r.live("kv/b")+r.live("kv/c"), `{"dry_run":true}{"dry_run":true,"v":1}`)
}

func TestRecoverRevivesNoRoleIDThatLogsInAlone(t *testing.T) {
	r := startRecovering(t)
	const role = "auth/approle/role/a"
	r.put(role, `{"role_id":"leaked","bind_secret_id":false,"secret_id_bound_cidrs":"127.0.0.0/8"}`)
	r.load(r.save())
	r.delete(role)
	r.has(fmt.Sprint(r.must(r.recover(role)).Warnings), "new role ID")
	r.refused("Code: 400")(r.client.Logical().Write("auth/approle/login", map[string]any{"role_id": "leaked"}))
	r.must(r.client.Logical().Write("auth/approle/login", r.must(r.client.Logical().Read(role+"/role-id")).Data))
}

func TestRepeatedRecoverOfAVersionKeepsTheCurrentValue(t *testing.T) {
	r := startRecovering(t)
	r.put("secret/data/a", `{"data":{"v":"old"}}`)
	r.load(r.save())
	r.put("secret/data/a", `{"data":{"v":"new"}}`)
	r.put("secret/destroy/a", `{"versions":[1]}`)
	for _, outcome := range []string{"updated", "unchanged"} {
		r.has(dataOf(r.must(r.recoverWith("secret/data/a", `{"version":1}`))), `{"outcome":"`+outcome+`","version":1}`)
		r.has(r.version("secret/data/a", 1)+r.live("secret/data/a"), `"v":"old"`, `"v":"new"`)
	}
}

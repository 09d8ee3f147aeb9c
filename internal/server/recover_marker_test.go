package server

import (
	"fmt"
	"strings"
	"testing"
)

func TestDryRunReportsARecoveredValueUntilItIsWritten(t *testing.T) {
	r := startRecovering(t)
	r.put("sys/mounts/one", `{"type":"kv"}`)
	r.put("sys/mounts/two", `{"type":"kv-v2"}`)
	r.put("sys/auth/apps", `{"type":"approle"}`)
	for path, body := range map[string]string{
		"cubbyhole/a":          `{"v":%d}`,
		"one/a":                `{"v":%d}`,
		"two/data/a":           `{"data":{"v":%d}}`,
		"auth/apps/role/a":     `{"token_ttl":%d}`,
		"auth/token/roles/a":   `{"token_period":%d}`,
		"identity/oidc/role/a": `{"key":"default","ttl":%d}`,
		"sys/policies/acl/a":   `{"policy":"path \"%d\" {capabilities=[\"read\"]}"}`,
	} {
		check := func(want bool) {
			t.Helper()
			if got := r.must(r.recoverWith(path, `{"dry_run":true}`)).Data["already_recovered"] == true; got != want {
				t.Errorf("%s: already_recovered is %v, want %v", path, got, want)
			}
		}
		r.put(path, fmt.Sprintf(body, 1))
		r.load(r.save())
		r.put(path, fmt.Sprintf(body, 2))
		check(false)
		r.must(r.recover(path))
		r.put("one/other", `{"v":1}`)
		check(true)
		r.put(path, fmt.Sprintf(body, 2))
		r.put(path, fmt.Sprintf(body, 1))
		check(false)
	}
	for _, folder := range []string{"cubbyhole", "one", "two/metadata"} {
		if keys := dataOf(r.must(r.client.Logical().List(folder))); strings.Contains(keys, "recovered") {
			t.Errorf("%s lists the marker: %s", folder, keys)
		}
	}
}

func TestOnlyARecoverSaysNothingToRecover(t *testing.T) {
	r := startRecovering(t)
	r.load(r.save())
	r.put("sys/mounts/later", `{"type":"kv"}`)
	r.refused("* the snapshot has no mount")(r.client.Logical().ReadFromSnapshot("later/a", r.id))
	r.refused("* the snapshot has no mount")(r.client.Logical().ListFromSnapshot("later", r.id))
	r.refused("* nothing to recover: the snapshot has no mount")(r.recover("later/a"))
}

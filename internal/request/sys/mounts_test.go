package sys_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestMounts(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Fails(engine.Invalid, "path is already in use at secret/", s.Root, engine.Update, "sys/mounts/secret/deeper", `{"type":"kv"}`)
	s.Fails(engine.Invalid, "plugin not found in the catalog", s.Root, engine.Update, "sys/mounts/x", `{"type":"nonesuch"}`)
	s.Fails(engine.Invalid, `use "vault auth enable"`, s.Root, engine.Update, "sys/mounts/x", `{"type":"login"}`)
	s.Fails(engine.Invalid, "cannot disable", s.Root, engine.Delete, "sys/mounts/sys", "")
	s.Must(s.Root, engine.Update, "sys/mounts/secret/tune", `{"default_lease_ttl":"1h","max_lease_ttl":"2h","description":"d"}`)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/mounts/secret/tune", "")); got["default_lease_ttl"] != 3600.0 || got["max_lease_ttl"] != 7200.0 {
		t.Errorf("tuned to %v", got)
	}
	s.Must(s.Root, engine.Read, "secret/data/app/db", "") // tuning keeps the data
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/internal/ui/mounts/secret/app/db", ""))
	if got["path"] != "secret/" || got["options"].(map[string]any)["version"] != "2" {
		t.Errorf("ui mount is %v", got)
	}
	reader, _ := s.Login(`{"policies":"reader"}`)
	s.Must(reader, engine.Read, "sys/internal/ui/mounts/secret/app/db", "")
	stranger, _ := s.Login(`{}`)
	s.Fails(engine.Denied, "preflight capability check returned 403", stranger, engine.Read, "sys/internal/ui/mounts/secret/app/db", "")

	// Whoever has no token sees what is tuned to be seen, and no more of it than a sign-in page needs; a token that is not good is refused.
	seen := func(token string) string {
		t.Helper()
		b, err := json.Marshal(activetest.Data(t, s.Must(token, engine.Read, "sys/internal/ui/mounts", "")))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	if got, want := seen(""), `{"auth":{},"secret":{}}`; got != want {
		t.Errorf("without a token: %s, want %s", got, want)
	}
	s.Must(s.Root, engine.Update, "sys/auth/login/tune", `{"listing_visibility":"unauth","description":"Staff"}`)
	if got, want := seen(""), `{"auth":{"login/":{"description":"Staff","options":null,"type":"login"}},"secret":{}}`; got != want {
		t.Errorf("without a token: %s, want %s", got, want)
	}
	if got := seen(stranger); !strings.Contains(got, `"login/":{"description":"Staff","options":null,"type":"login"}`) || strings.Contains(got, `"secret/"`) {
		t.Errorf("a token that may nothing: %s", got)
	}
	if got := seen(s.Root); !strings.Contains(got, `"secret/":{"accessor"`) || !strings.Contains(got, `"login/":{"accessor"`) {
		t.Errorf("root: %s", got)
	}
	s.Fails(engine.Denied, "invalid token", "hvs.nonesuch", engine.Read, "sys/internal/ui/mounts", "")
	s.Fails(engine.Denied, "", "", engine.Read, "sys/internal/ui/mounts/secret", "")
	s.Must(s.Root, engine.Update, "sys/auth/login/tune", `{"listing_visibility":"hidden"}`)
	if got, want := seen(""), `{"auth":{},"secret":{}}`; got != want {
		t.Errorf("hidden again: %s, want %s", got, want)
	}

	// Disabling takes the data, and the tokens of a method, with it.
	s.Must(s.Root, engine.Delete, "sys/mounts/secret", "")
	s.Must(s.Root, engine.Update, "sys/mounts/secret", `{"type":"kv-v2"}`)
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "secret/data/app/db", "")
	s.Must(s.Root, engine.Delete, "sys/auth/login", "")
	s.Fails(engine.Denied, "invalid token", reader, engine.Read, "auth/token/lookup-self", "")
	s.Fails(engine.Denied, "bad token", s.Root, engine.Update, "auth/token/lookup", `{"token":"`+reader+`"}`) // nor does anybody see it alive
	if n, err := mount.Sweep(t.Context(), s.Store, nil); err != nil || n == 0 {
		t.Errorf("sweeping the disabled mount's data: %d keys, %v", n, err)
	}
	for k := range s.Store.Keys(t.Context(), "core/doomed/", "") {
		t.Errorf("still to be deleted: %s", k)
	}
}

// A mount keeps its data when it moves. The gateway's TestMoveRevokes covers leases and tokens.
func TestRemount(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/mounts/a", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/mounts/c", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/auth/login", `{"type":"login"}`)
	s.Must(s.Root, engine.Update, "a/x", `{"v":"1"}`)
	s.Must(s.Root, engine.Update, "c/x", `{"v":"2"}`)

	id := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/remount", `{"from":"a","to":"b/deep"}`))["migration_id"].(string)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "b/deep/x", "")); got["v"] != "1" {
		t.Errorf("moved: %v", got)
	}
	s.Fails(engine.NotFound, "no handler for route", s.Root, engine.Read, "a/x", "")
	info := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/remount/status/"+id, ""))["migration_info"].(map[string]any)
	if info["status"] != "success" || info["source_mount"] != "a/" || info["target_mount"] != "b/deep/" {
		t.Errorf("status: %v", info)
	}
	s.Must(s.Root, engine.Update, "sys/remount", `{"from":"auth/login","to":"auth/other"}`)
	s.Must("", engine.Update, "auth/other/login", `{}`)

	for body, why := range map[string]string{
		`{"from":"none","to":"d"}`:        "no matching mount",
		`{"from":"c","to":"b/deep/c"}`:    "already in use",
		`{"from":"c","to":"b"}`:           "already in use",
		`{"from":"c","to":"auth/c"}`:      "must stay under auth/",
		`{"from":"auth/other","to":"c2"}`: "must stay under auth/",
		`{"from":"sys","to":"s"}`:         "a built-in mount",
		`{"from":"c","to":"sys/c"}`:       "reserved by the server",
		`{"from":"c","to":"d*"}`:          "invalid mount path",
		`{"from":"c"}`:                    "missing required field: to",
	} {
		s.Fails(engine.Invalid, why, s.Root, engine.Update, "sys/remount", body)
	}
	s.Must(s.Root, engine.List, "c/", "") // refused moves have changed nothing
}

func TestPluginCatalog(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/plugins/catalog", ""))
	if names := list(got["secret"]); !slices.Contains(names, any("kv")) || slices.Contains(names, any("system")) {
		t.Errorf("secret: %v", names)
	}
	if one := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/plugins/catalog/secret/kv", "")); one["builtin"] != true {
		t.Errorf("kv: %v", one)
	}
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "sys/plugins/catalog/auth/kv", "")
	s.Fails(engine.Invalid, "no plugin_directory", s.Root, engine.Update, "sys/plugins/catalog/secret/mine", `{"sha256":"`+strings.Repeat("aa", 32)+`","command":"x"}`)
}

// Terraform replaces a mount, with all its data, if one of these reads back differently.
func TestMountFlagsReadBack(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/mounts/m", `{"type":"kv","local":true,"seal_wrap":true,"external_entropy_access":true}`)
	s.Must(s.Root, engine.Update, "sys/auth/m", `{"type":"login","local":true,"seal_wrap":true,"external_entropy_access":true}`)
	s.Must(s.Root, engine.Update, "sys/mounts/m/tune", `{"max_lease_ttl":"1h"}`)
	s.Reopen()
	for _, path := range []string{"sys/mounts/m", "sys/auth/m"} {
		data := activetest.Data(t, s.Must(s.Root, engine.Read, path, ""))
		for _, flag := range []string{"local", "seal_wrap", "external_entropy_access"} {
			if data[flag] != true {
				t.Errorf("%s: %s is %v", path, flag, data[flag])
			}
		}
	}
}

func TestLimitsBesideConfigApply(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/auth/m", `{"type":"login","max_lease_ttl":"1h","default_lease_ttl":60,"token_type":"batch","config":{"default_lease_ttl":"2m","max_lease_ttl":""}}`)
	data := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/auth/m/tune", ""))
	if data["max_lease_ttl"] != 3600.0 || data["default_lease_ttl"] != 120.0 || data["token_type"] != "batch" {
		t.Errorf("got %v", data)
	}
}

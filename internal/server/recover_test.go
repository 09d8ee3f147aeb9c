package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// recovering is the stock client of a server with every engine, and the snapshot that it has loaded.
type recovering struct {
	*fullServer
	client *api.Client
	id     string
}

func startRecovering(t *testing.T) *recovering {
	s := startFullServer(t)
	listener := httptest.NewServer(s.handler)
	t.Cleanup(listener.Close)
	client, err := api.NewClient(&api.Config{Address: listener.URL})
	if err != nil {
		t.Fatal(err)
	}
	client.SetToken(s.root)
	client.ClearNamespace()
	client.SetMaxRetries(0)
	return &recovering{fullServer: s, client: client}
}

func (r *recovering) must(secret *api.Secret, err error) *api.Secret {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
	return secret
}

// refused returns a function that checks that a request has failed with text.
func (r *recovering) refused(text string) func(*api.Secret, error) {
	return func(secret *api.Secret, err error) {
		r.t.Helper()
		if err == nil || !strings.Contains(err.Error(), text) {
			r.t.Errorf("got %+v and %v, want an error with %q", secret, err, text)
		}
	}
}

func (r *recovering) put(path, body string) *api.Secret {
	r.t.Helper()
	return r.must(r.client.Logical().WriteBytes(path, []byte(body)))
}

func (r *recovering) delete(paths ...string) {
	r.t.Helper()
	for _, path := range paths {
		r.must(r.client.Logical().Delete(path))
	}
}

func (r *recovering) save() []byte {
	r.t.Helper()
	var file bytes.Buffer
	r.must(nil, r.client.Sys().RaftSnapshot(&file))
	return file.Bytes()
}

// load replaces the loaded snapshot.
func (r *recovering) load(file []byte) {
	r.t.Helper()
	if r.id != "" {
		r.must(r.client.Sys().RaftUnloadSnapshot(r.id))
	}
	r.id = r.must(r.client.Sys().RaftLoadLocalSnapshot(bytes.NewReader(file))).Data["snapshot_id"].(string)
}

func dataOf(secret *api.Secret) string {
	if secret == nil {
		return "absent"
	}
	data, _ := json.Marshal(secret.Data)
	return string(data)
}

func (r *recovering) live(path string) string {
	r.t.Helper()
	return dataOf(r.must(r.client.Logical().Read(path)))
}

func (r *recovering) old(path string) string {
	r.t.Helper()
	return dataOf(r.must(r.client.Logical().ReadFromSnapshot(path, r.id)))
}

func (r *recovering) oldKeys(path string) string {
	r.t.Helper()
	return dataOf(r.must(r.client.Logical().ListFromSnapshot(path, r.id)))
}

func (r *recovering) version(path string, n int) string {
	r.t.Helper()
	return dataOf(r.must(r.client.Logical().ReadWithData(path, map[string][]string{"version": {fmt.Sprint(n)}})))
}

func (r *recovering) recover(path string) (*api.Secret, error) {
	return r.client.Logical().Recover(r.t.Context(), path, r.id)
}

func (r *recovering) copy(from, to string) (*api.Secret, error) {
	return r.client.Logical().RecoverFromPath(r.t.Context(), to, r.id, from)
}

// recoverWith sends a body, and the snapshot in the header alone.
func (r *recovering) recoverWith(path, body string) (*api.Secret, error) {
	client := r.client.WithRequestCallbacks(func(req *api.Request) { req.Headers.Set(api.SnapshotHeaderName, r.id) })
	return client.Logical().WriteBytes(path, []byte(body))
}

func (r *recovering) has(got string, wanted ...string) {
	r.t.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			r.t.Errorf("got %.600s, want %s in it", got, want)
		}
	}
}

// as returns r with a token of r's namespace that has these rules.
func (r *recovering) as(rules string) *recovering {
	r.t.Helper()
	name := fmt.Sprintf("p%d", len(r.live("sys/policy")))
	r.must(nil, r.client.Sys().PutPolicy(name, rules))
	other := *r
	other.client = r.client.WithNamespace(r.client.Namespace())
	other.client.SetToken(r.put("auth/token/create", `{"policies":["`+name+`"]}`).Auth.ClientToken)
	return &other
}

func (r *recovering) in(namespace string) *recovering {
	other := *r
	other.client = r.client.WithNamespace(namespace)
	return &other
}

func TestLoadedSnapshotIsReadBesideTheLiveData(t *testing.T) {
	r := startRecovering(t)
	for _, path := range []string{"kv/a", "kv/d/b", "kv/d/e/c", "cubbyhole/a"} {
		r.put(path, `{"v":"old"}`)
	}
	file := r.save()
	r.load(file)
	r.has(r.live("sys/storage/raft/snapshot-load/"+r.id), `"status":"ready"`, `"expires_at":"2`, `"taken_at":"2`)
	r.has(dataOf(r.must(r.client.Logical().List("sys/storage/raft/snapshot-load"))), r.id)
	r.refused("unload " + r.id)(r.client.Sys().RaftLoadLocalSnapshot(bytes.NewReader(file)))

	r.put("kv/a", `{"v":"new"}`)
	r.put("kv/later", `{"v":"new"}`)
	r.delete("kv/d/b", "cubbyhole/a")
	for range 2 { // the second time from caches, if they were shared
		r.has(r.oldKeys("kv"), `{"keys":["a","d/"]}`)
		r.has(dataOf(r.must(r.client.Logical().List("kv"))), `{"keys":["a","d/","later"]}`)
	}
	r.has(r.oldKeys("kv/d"), `["b","e/"]`)
	r.has(r.old("kv/a")+r.live("kv/a")+r.old("kv/later"), `{"v":"old"}{"v":"new"}absent`)
	r.has(r.as(`path "cubbyhole/*" { capabilities = ["read", "recover"] }`).old("cubbyhole/a"), "absent")

	r.has(dataOf(r.must(r.recoverWith("kv/a", `{"dry_run":true}`))), "updated")
	r.has(dataOf(r.must(r.recoverWith("kv/a", `{"keep_existing":true}`))), "skipped")
	r.refused(`remove "v"`)(r.recoverWith("kv/a", `{"v":"x"}`))
	r.refused("not supported in the body")(r.client.Logical().Write("kv/a", map[string]any{"recover_snapshot_id": r.id}))
	r.refused("recover_snapshot_id is missing")(r.client.Logical().Recover(t.Context(), "pki/roles/a", ""))
	r.refused("nothing to recover")(r.recover("kv/later"))
	r.has(r.live("kv/a")+r.live("kv/later"), `{"v":"new"}{"v":"new"}`)
	for path, outcome := range map[string]string{"kv/a": "updated", "kv/d/b": "created", "kv/d/e/c": "unchanged", "cubbyhole/a": "created"} {
		r.has(dataOf(r.must(r.recover(path)))+r.live(path), outcome, `{"v":"old"}`)
	}
	r.must(r.copy("kv/a", "kv/copy"))
	r.has(r.live("kv/copy"), "old")
	r.refused("same kind")(r.copy("secret/data/a", "kv/copy"))

	r.put("kv/a", `{"v":"new"}`)
	wrapping := r.in("")
	wrapping.client.SetWrappingLookupFunc(func(_, _ string) string { return "1m" })
	wrapped := r.must(wrapping.client.Logical().ReadFromSnapshot("kv/a", r.id))
	r.has(dataOf(r.must(r.client.Logical().Unwrap(wrapped.WrapInfo.Token))), "old")

	r.must(r.client.Sys().RaftForceUnloadSnapshot(r.id))
	r.refused("Load the snapshot again")(r.client.Logical().ReadFromSnapshot("kv/a", r.id))
	r.has(r.live("sys/storage/raft/snapshot-load/"+r.id), "absent")
}

func TestRecoverOfKV2LosesNoVersion(t *testing.T) {
	r := startRecovering(t)
	write := func(name string, values ...string) {
		for _, v := range values {
			r.put("secret/data/"+name, `{"data":{"v":"`+v+`"}}`)
		}
	}
	for _, name := range []string{"gone", "changed", "destroyed", "cas", "deleted"} {
		write(name, "one", "two", "three")
	}
	r.put("secret/metadata/gone", `{"custom_metadata":{"owner":"me"},"max_versions":5}`)
	r.put("secret/delete/gone", `{"versions":[1]}`)
	r.delete("secret/data/deleted")
	r.load(r.save())

	r.delete("secret/metadata/gone")
	r.has(r.oldKeys("secret/metadata")+r.old("secret/data/gone")+r.old("secret/subkeys/gone"), "gone", `"v":"three"`, `"v":null`)
	r.has(dataOf(r.must(r.recoverWith("secret/data/gone", `{"dry_run":true}`)))+r.live("secret/metadata/gone"), "created", "absent")
	r.has(dataOf(r.must(r.recover("secret/data/gone"))), `{"outcome":"created","version":3}`)
	r.has(r.live("secret/metadata/gone"), `"owner":"me"`, `"max_versions":5`, `"operation":"recover"`)
	r.has(r.version("secret/data/gone", 1)+r.version("secret/data/gone", 2), `"data":null`, `"v":"two"`)
	r.must(r.copy("secret/data/gone", "secret/data/copy"))
	r.has(r.live("secret/data/copy"), `"v":"three"`, `"version":1`)

	r.put("secret/metadata/changed", `{"max_versions":1}`)
	write("changed", "four")
	r.has(dataOf(r.must(r.recover("secret/data/changed"))), `{"outcome":"updated","version":5}`)
	r.has(r.live("secret/data/changed")+r.version("secret/data/changed", 4), `"v":"three"`, `"v":"four"`)
	r.has(dataOf(r.must(r.recover("secret/data/changed"))), `{"outcome":"unchanged","version":5}`)
	write("changed", "six")
	r.has(r.live("secret/metadata/changed"), `"oldest_version":6`)

	r.put("secret/destroy/destroyed", `{"versions":[2,3]}`)
	r.has(dataOf(r.must(r.recoverWith("secret/data/destroyed", `{"keep_existing":true}`))), `"version":4`)
	r.has(dataOf(r.must(r.recoverWith("secret/data/destroyed", `{"version":2}`))), `"version":2`)
	r.has(r.version("secret/data/destroyed", 2)+r.live("secret/data/destroyed"), `"v":"two"`, `"v":"three"`, `"version":4`)

	r.refused("already deleted or destroyed in the snapshot")(r.recover("secret/data/deleted"))
	r.refused("secret/data/PATH")(r.recover("secret/metadata/gone"))

	write("cas", "four")
	r.put("secret/config", `{"cas_required":true}`)
	r.refused("check-and-set parameter required")(r.recover("secret/data/cas"))
	r.refused("did not match")(r.recoverWith("secret/data/cas", `{"options":{"cas":3}}`))
	r.has(dataOf(r.must(r.recoverWith("secret/data/cas", `{"options":{"cas":4}}`))), `"version":5`)
	r.delete("secret/metadata/cas")
	r.must(r.recover("secret/data/cas"))
}

func TestRecoverOfALargeHistoryIsOneCommit(t *testing.T) {
	race.SkipSlow(t)
	r := startRecovering(t)
	for i := range 10 {
		r.put("secret/data/big", fmt.Sprintf(`{"data":{"n":%d,"v":%q}}`, i+1, strings.Repeat("x", 1<<20-100)))
	}
	r.load(r.save())
	r.delete("secret/metadata/big")
	r.has(fmt.Sprint(r.must(r.recover("secret/data/big")).Warnings), "Versions up to 4 were not recovered")
	r.has(r.version("secret/data/big", 4)+r.version("secret/data/big", 5)+r.live("secret/data/big"), "absent", `"n":5`, `"n":10`)
}

func TestSnapshotAccessFollowsTheLivePolicies(t *testing.T) {
	r := startRecovering(t)
	r.put("kv/a", `{"v":"old"}`)
	r.put("sys/policies/acl/admin", `{"policy":"path \"*\" { capabilities = [\"sudo\"] }"}`)
	revoked := r.as(`path "kv/*" { capabilities = ["read", "recover"] }`)
	r.load(r.save())
	revoked.id = r.id
	r.has(revoked.old("kv/a"), "old")
	r.must(nil, r.client.Auth().Token().RevokeTree(revoked.client.Token()))
	r.refused("permission denied")(revoked.client.Logical().ReadFromSnapshot("kv/a", r.id))

	const all = `"read", "list", "create", "update", "recover"`
	for _, c := range []struct{ source, extra, target, allowed string }{
		{`"read", "list", "create", "update", "sudo"`, "", all, ""},
		{`"recover"`, "", all, "recover"},
		{`"read", "recover"`, "", all, "read recover copy"},
		{`"list", "recover"`, "", all, "list recover"},
		{all, "", `"recover"`, "read list recover"},
		{all, "", `"create", "update"`, "read list recover"},
		{all, `allowed_parameters = { v = ["x"] }`, all, "read list"},
		{all, `denied_parameters = { v = ["old"] }`, all, "read list"},
		{all, `required_parameters = ["v"]`, all, "list"},
		{all, `min_wrapping_ttl = "1m"`, all, ""},
		{all, "", all + `]
			denied_parameters = { v = [] }
			#`, "read list recover"},
		{all + `, "deny"`, "", all, ""},
	} {
		user := r.as(fmt.Sprintf("path \"kv/*\" {\ncapabilities = [%s]\n%s\n}\npath \"kv/b\" {\ncapabilities = [%s]\n}", c.source, c.extra, c.target))
		var allowed []string
		try := func(name string) func(*api.Secret, error) {
			return func(_ *api.Secret, err error) {
				if err == nil {
					allowed = append(allowed, name)
				} else if !strings.Contains(err.Error(), "Code: 403") {
					t.Errorf("%+v: %s: %v", c, name, err)
				}
			}
		}
		try("read")(user.client.Logical().ReadFromSnapshot("kv/a", r.id))
		try("list")(user.client.Logical().ListFromSnapshot("kv", r.id))
		try("recover")(user.recover("kv/a"))
		try("copy")(user.copy("kv/a", "kv/b"))
		if got := strings.Join(allowed, " "); got != c.allowed {
			t.Errorf("%+v: allowed: %q", c, got)
		}
	}

	user := r.as(`path "sys/policies/acl/*" { capabilities = [` + all + `] }
		path "sys/policies/acl/admin" { capabilities = ["deny"] }`)
	r.refused("permission denied")(user.copy("sys/policies/acl/ADMIN", "sys/policies/acl/mine"))
	r.refused("permission denied")(user.recover("sys/policies/acl/ADMIN"))
	r.refused("permission denied")(user.client.Sys().RaftUnloadSnapshot(r.id))
	r.refused("permission denied")(user.client.Sys().RaftLoadLocalSnapshot(strings.NewReader("x")))
	r.has(dataOf(user.put("sys/capabilities-self", `{"path":"sys/policies/acl/x"}`))+user.live("sys/internal/ui/resultant-acl"), `"read","recover","update"]`)
}

func TestPoliciesAndRolesAreRecovered(t *testing.T) {
	r := startRecovering(t)
	ca, _ := json.Marshal(r.put("pki/root/generate/internal", `{"common_name":"ca","key_type":"ec"}`).Data["certificate"])
	roles := map[string]string{ // %d is what changes
		"sys/policies/acl":      `"policy":"path \"%d\" { capabilities = [\"read\"] }"`,
		"auth/approle/role":     `"token_ttl":%d`,
		"auth/kubernetes/role":  `"bound_service_account_names":"a","bound_service_account_namespaces":"a","token_ttl":%d`,
		"auth/jwt/role":         `"role_type":"jwt","user_claim":"sub","bound_subject":"a","token_ttl":%d`,
		"auth/oidc/role":        `"allowed_redirect_uris":"http://localhost/","user_claim":"sub","token_ttl":%d`,
		"auth/cert/certs":       `"certificate":` + string(ca) + `,"token_ttl":%d`,
		"auth/token/roles":      `"token_period":%d`,
		"auth/userpass/users":   `"password":"p","token_ttl":%d`,
		"auth/github/map/teams": `"value":"p%d"`,
		"auth/github/map/users": `"value":"p%d"`,
		"auth/ldap/groups":      `"policies":"p%d"`,
		"auth/ldap/users":       `"policies":"p%d"`,
		"pki/roles":             `"ttl":%d`,
		"ssh/roles":             `"key_type":"ca","allow_user_certificates":true,"ttl":%d`,
		"database/roles":        `"db_name":"d","creation_statements":"s","default_ttl":%d`,
		"identity/oidc/role":    `"key":"default","ttl":%d`,
	}
	before := map[string]string{}
	for folder, body := range roles {
		r.put(folder+"/a", fmt.Sprintf("{"+body+"}", 100))
		before[folder] = r.live(folder + "/a")
	}
	r.load(r.save())
	for folder, body := range roles {
		path, want := folder+"/a", before[folder]
		r.put(path, fmt.Sprintf("{"+body+"}", 200))
		for range 2 {
			if old, live := r.old(path), r.live(path); old != want || live == want {
				t.Errorf("%s: the snapshot has %s, and the live data %s", path, old, live)
			}
		}
		r.has(dataOf(r.must(r.recover(path)))+r.live(path), "updated", want)
		r.delete(path)
		r.has(r.oldKeys(folder), `"a"`)
		absent := "absent"
		if strings.HasPrefix(folder, "auth/github/") { // as in Vault, a missing mapping has no fields
			absent = "{}"
		}
		r.has(dataOf(r.must(r.recoverWith(path, `{"dry_run":true}`)))+r.live(path), "created", absent)
		r.has(dataOf(r.must(r.recover(path)))+r.live(path), "created", want)
		r.has(dataOf(r.must(r.recover(path))), "unchanged")
		r.refused("nothing to recover")(r.recover(folder + "/b"))
	}
	r.refused("its own name")(r.copy("pki/roles/a", "pki/roles/b"))
	r.refused("cannot update")(r.copy("sys/policies/acl/a", "sys/policies/acl/root"))
}

func TestRecoverRevivesNoCredential(t *testing.T) {
	r := startRecovering(t)
	const role, user = "auth/approle/role/a", "auth/userpass/users/a"
	r.put(role, `{"role_id":"id","token_ttl":100}`)
	r.put(role+"/custom-secret-id", `{"secret_id":"revoked"}`)
	r.put(role+"/custom-secret-id", `{"secret_id":"kept"}`)
	r.put(user, `{"password":"leaked","token_ttl":100}`)
	r.load(r.save())
	approle := func(secretID string) (*api.Secret, error) {
		return r.client.Logical().Write("auth/approle/login", map[string]any{"role_id": "id", "secret_id": secretID})
	}
	userpass := func(password string) (*api.Secret, error) {
		return r.client.Logical().Write("auth/userpass/login/a", map[string]any{"password": password})
	}

	r.put(role+"/secret-id/destroy", `{"secret_id":"revoked"}`)
	r.put(role, `{"token_ttl":200}`)
	r.put(user, `{"password":"changed","token_ttl":200}`)
	r.must(r.recover(role))
	r.must(r.recover(user))
	r.refused("invalid")(approle("revoked"))
	r.must(approle("kept"))
	r.refused("invalid")(userpass("leaked"))
	r.must(userpass("changed"))

	r.delete(role, user)
	r.has(fmt.Sprint(r.must(r.recover(role)).Warnings, r.must(r.recover(user)).Warnings), "Generate new secret IDs", "Set a new one")
	r.refused("invalid")(approle("kept"))
	r.refused("invalid")(userpass("leaked"))
	r.must(approle(r.put(role+"/secret-id", `{}`).Data["secret_id"].(string)))
}

func TestRecoverAfterAMountChanged(t *testing.T) {
	r := startRecovering(t)
	const everything = `path "*" { capabilities = ["read", "list", "recover"%s] }`
	r.put("kv/a", `{"v":"old"}`)
	r.put("secret/data/a", `{"data":{"v":"old"}}`)
	r.put("sys/namespaces/team", `{}`)
	team := r.in("team")
	team.put("sys/mounts/kv", `{"type":"kv"}`)
	team.put("kv/a", `{"v":"team"}`)
	team.put("sys/policies/acl/a", `{"policy":"# team\npath \"a\" { capabilities = [\"read\"] }"}`)
	r.load(r.save())
	team.id = r.id
	user, admin := r.as(fmt.Sprintf(everything, "")), r.as(fmt.Sprintf(everything, `, "sudo"`))
	r.has(team.as(fmt.Sprintf(everything, "")).old("kv/a")+r.old("team/kv/a"), `{"v":"team"}{"v":"team"}`)
	r.refused("same kind")(team.copy("secret/data/a", "kv/b"))
	r.refused("same kind")(r.copy("team/kv/a", "kv/b"))

	r.put("sys/remount", `{"from":"kv","to":"moved"}`)
	r.put("sys/mounts/kv", `{"type":"kv"}`)
	r.put("sys/mounts/moved/tune", `{"options":{"version":"2"}}`)
	r.delete("moved/metadata/a")
	r.has(dataOf(r.must(user.recover("moved/data/a")))+r.live("moved/data/a"), "created", `"v":"old"`)
	r.refused("has been moved since the snapshot was taken")(admin.recover("kv/a"))

	r.delete("sys/mounts/secret")
	r.refused("enable a new mount of the same type")(admin.recover("secret/data/a"))
	r.put("sys/mounts/secret", `{"type":"kv"}`)
	r.refused("enable-versioning")(admin.recover("secret/a"))
	r.put("sys/mounts/secret/tune", `{"options":{"version":"2"}}`)
	r.refused("sudo")(user.client.Logical().ReadFromSnapshot("secret/data/a", r.id))
	r.refused("sudo")(user.recover("secret/data/a"))
	r.has(admin.oldKeys("secret/metadata")+dataOf(r.must(admin.recover("secret/data/a")))+r.live("secret/data/a"), `["a"]`, `"v":"old"`)

	r.delete("sys/namespaces/team")
	poll.Within(t, poll.Timeout, func() error { _, err := r.client.Logical().Write("sys/namespaces/team", nil); return err })
	team.put("sys/mounts/kv", `{"type":"kv"}`)
	r.refused("a namespace that exists in the snapshot")(team.as(fmt.Sprintf(everything, `, "sudo"`)).recover("kv/a"))
	r.must(admin.recover("team/kv/a"))
	r.must(admin.recover("team/sys/policies/acl/a"))
	r.has(team.live("kv/a")+team.live("sys/policies/acl/a")+team.oldKeys("sys/policies/acl"), `"v":"team"`, "# team", `["a","default","root"]`)
}

func TestOnlyThisClustersSnapshotsAreLoaded(t *testing.T) {
	r := startRecovering(t)
	load := func(file []byte) (*api.Secret, error) {
		return r.client.Sys().RaftLoadLocalSnapshot(bytes.NewReader(file))
	}
	r.put("kv/a", `{"v":"first"}`)
	first := r.save()
	r.refused("did not sign")(load(startRecovering(t).save()))
	r.refused("nothing was loaded")(load(first[:len(first)/2]))
	r.refused("nothing was loaded")(load(nil))

	r.put("sys/rotate", `{}`)
	r.put("kv/a", `{"v":"rotated"}`)
	rotated := r.save()
	r.load(first)
	r.has(r.old("kv/a"), "first")

	// After the restore, the live keyring gets another second key than the snapshot's.
	r.must(nil, r.client.Sys().RaftSnapshotRestore(bytes.NewReader(first), false))
	r.refused("Load the snapshot again")(r.client.Logical().ReadFromSnapshot("kv/a", r.id))
	r.put("sys/rotate", `{}`)
	r.load(rotated)
	r.has(r.old("kv/a")+r.live("kv/a"), `{"v":"rotated"}{"v":"first"}`)
}

// A request that names a snapshot is served from it, or refused. No route may ignore the snapshot, and none may join without a review.
func TestSnapshotsOnEveryRoute(t *testing.T) {
	race.SkipSlow(t)
	r := startRecovering(t)
	served := regexp.MustCompile(`^((kv|cubbyhole)/\{path\}|secret/(config|(data/|metadata/|subkeys/)?\{path\})|` +
		`(sys/polic(y|ies/acl)|auth/(approle|kubernetes|jwt|oidc)/role|auth/cert/certs|auth/(userpass|ldap)/users|auth/ldap/groups|auth/github/map/(teams|users)|identity/oidc/role|` +
		`(auth/token|pki|ssh|database|kubernetes)/roles|database/static-roles)(/\{\w+\})?)$`)
	reached := 0
	for _, o := range r.operations() {
		query := "?read_snapshot_id=unknown"
		if o.method != "GET" && o.method != "LIST" && o.method != "SCAN" {
			query = "?recover_snapshot_id=unknown"
		}
		w := r.send(o.method, o.examplePath()+query, r.root, "")
		switch body := w.Body.String(); {
		case strings.Contains(body, "no snapshot with this ID") && served.MatchString(o.path):
			reached++
		case w.Code == 400 && !strings.Contains(body, "no snapshot with this ID") && (strings.Contains(body, "live data was not touched") || strings.Contains(body, "field")):
		default:
			t.Errorf("%s %s: %d %.100s", o.method, o.path, w.Code, body)
		}
	}
	if reached < 50 {
		t.Errorf("only %d operations support snapshots", reached)
	}
}

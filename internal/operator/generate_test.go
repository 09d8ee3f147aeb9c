package operator_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	generateNamespace = "generate"
	// Every generated value consists of these letters, so that a test can find one that has leaked.
	passwordPolicy = "length = 40\nrule \"charset\" { charset = \"ąćęłńśźż\" }"
	generatePolicy = `
path "secret/data/gen/*"                     { capabilities = ["create", "read", "update"] }
path "secret/data/least/*"                   { capabilities = ["create", "read"] }
path "old/*"                                 { capabilities = ["create", "read", "update"] }
path "swapped/*"                             { capabilities = ["create", "read", "update"] }
path "sys/policies/password/+/generate"      { capabilities = ["read"] }
`
)

// generateLab is an operator and a real server, with a proxy between them that can interfere with a write.
type generateLab struct {
	*world
	server *realServer
	scythe *scythe
	hooks  sync.Map // path of the API → func(forward func()), which replaces the next write; the operator gets no response
	before sync.Map // path of the API → func(), which runs before the next write
}

func testGenerate(t *testing.T, p *plane) {
	lab := &generateLab{server: newServerOrVault(t, p)}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: lab.server.address})
	lab.server.tenant(t, p, generateNamespace)
	lab.server.write(t, "sys/policies/acl/app", map[string]any{"policy": generatePolicy})
	lab.server.write(t, "sys/policies/password/letters", map[string]any{"policy": passwordPolicy})
	lab.world, lab.scythe = newMortal(t, p, generateNamespace, lab.intercept(proxy))
	t.Run("cases", func(t *testing.T) {
		for name, run := range map[string]func(*testing.T){
			"once": lab.testOnce, "other keys": lab.testOtherKeys, "races": lab.testRaces, "lost response": lab.testLostResponse,
			"dry run": lab.testDryRun, "refused specs": lab.testRefusedSpecs, "any order": lab.testAnyOrder,
			"history": lab.testHistory, "emptied server": lab.testEmptied, "restored server": lab.testRestored,
			"swapped mount": lab.testSwappedMount, "takeover": lab.testTakeover, "takeover of another value": lab.testTakeoverConflict,
		} {
			t.Run(name, func(t *testing.T) { t.Parallel(); run(t) })
		}
	})
	if told := lab.logs.String() + lab.kubectl(t, "", "get", "events,vaultsecrets", "-n", generateNamespace, "-o", "yaml"); strings.ContainsAny(told, "ąćęłńśźż") {
		t.Error("a generated value is in the log, an event or a status")
	}
	lab.testNothingIsTold(t)
	t.Run("killed", lab.testKilled)
}

func (l *generateLab) intercept(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path := strings.TrimPrefix(r.URL.Path, "/v1/"); r.Method == http.MethodPut {
			if before, ok := l.before.LoadAndDelete(path); ok {
				before.(func())()
			}
			if hook, ok := l.hooks.LoadAndDelete(path); ok {
				hook.(func(func()))(func() { next.ServeHTTP(httptest.NewRecorder(), r) })
				http.Error(w, `{"errors":["timeout"]}`, http.StatusGatewayTimeout)
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// generating is a VaultSecret that generates the key password. The last argument is appended to its target.
func generating(name, path, target string) string {
	return resource("VaultSecret", generateNamespace, name, fmt.Sprintf(
		"{refreshAfter: 1s, %s, source: {kv: {path: '%s'}, generate: [{key: password, passwordPolicy: letters}]}, target: {name: %s, %s}}",
		inline(generateNamespace), path, name, target))
}

func (l *generateLab) put(t *testing.T, key string, data map[string]any) {
	t.Helper()
	l.server.write(t, "secret/data/"+key, map[string]any{"data": data})
}

func (l *generateLab) deletePath(t *testing.T, path string) {
	t.Helper()
	if _, err := l.server.root.Logical().DeleteWithContext(t.Context(), path); err != nil {
		t.Fatal(err)
	}
}

// stored returns the latest data of a secret, and checks its version. 0: it must not exist.
func (l *generateLab) stored(t *testing.T, key string, version int) map[string]any {
	t.Helper()
	response, err := l.server.root.Logical().ReadWithContext(t.Context(), "secret/data/"+key)
	if err != nil {
		t.Fatal(err)
	}
	got, data := "0", map[string]any(nil)
	if response != nil {
		got = fmt.Sprint(response.Data["metadata"].(map[string]any)["version"])
		data, _ = response.Data["data"].(map[string]any)
	}
	if got != fmt.Sprint(version) {
		t.Errorf("secret/%s is at version %s, want %d", key, got, version)
	}
	return data
}

// password waits until a resource is Valid, and returns the generated value, which the server must have in that version.
func (l *generateLab) password(t *testing.T, name, key string, version int) string {
	t.Helper()
	l.secretStatus(t, generateNamespace, name, "Valid")
	password, _ := l.stored(t, key, version)["password"].(string)
	if len([]rune(password)) != 40 {
		t.Fatalf("secret/%s has no password from the policy: %q", key, password)
	}
	return password
}

func (l *generateLab) wantPlugin(t *testing.T, code int, want string, args ...string) {
	t.Helper()
	got, out := runPlugin(t, nil, append(args, "--kubeconfig", l.cp.Kubeconfig, "-n", generateNamespace, "--address", "http://"+l.server.address)...)
	if got != code || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) || strings.ContainsAny(out.String(), "ąćęłńśźż") {
		t.Errorf("kubectl strongroom %v: exit code %d, want %d, %q and no value:\n%s", args, got, code, want, out)
	}
}

// The least policy is enough. The value survives the resource and its Secret, and can be rotated on the server.
func (l *generateLab) testOnce(t *testing.T) {
	l.apply(t, generating("once", "secret/least/once", ""))
	password := l.password(t, "once", "least/once", 1)
	l.holds(t, generateNamespace, "once", map[string]string{"password": password})
	l.wantPlugin(t, 0, "password of secret/least/once is generated only once", "explain", "once", "--login")
	l.wantPlugin(t, 0, "same", "diff", "once")
	poll.Within(t, limit, func() error {
		if out := l.kubectl(t, "", "get", "events", "-n", generateNamespace); !strings.Contains(out, "generated password in secret/least/once") {
			return errors.New("no event Generated:\n" + out)
		}
		return nil
	})
	l.remove(t, &v1beta1.VaultSecret{}, generateNamespace, "once")
	l.gone(t, generateNamespace, "once")
	l.apply(t, generating("once", "secret/least/once", ""))
	l.password(t, "once", "least/once", 1)
	l.holds(t, generateNamespace, "once", map[string]string{"password": password})
	for _, next := range []string{canary + "rotated", ""} {
		l.put(t, "least/once", map[string]any{"password": next})
		l.holds(t, generateNamespace, "once", map[string]string{"password": next})
	}
	l.stored(t, "least/once", 3)
}

func (l *generateLab) testOtherKeys(t *testing.T) {
	const others = `{"big":12345678901234567890123,"id":9007199254740993,"price":1.50,"exp":1e400,"on":true,"none":null,"text":"007 <&>","nested":{"none":null,"list":[1,"2",{}]}}`
	text := others
	if l.server.Cluster == nil { // Vault stores no number beyond a float64
		text = strings.Replace(text, "1e400", "1e40", 1)
	}
	l.server.write(t, "secret/metadata/gen/others", map[string]any{"cas_required": true})
	l.server.write(t, "secret/data/gen/others", map[string]any{"data": json.RawMessage(text), "options": map[string]any{"cas": 0}})
	before := l.stored(t, "gen/others", 1)
	spec := "{" + inline(generateNamespace) + `, target: {name: others}, sources: [
  {kv: {path: secret/gen/others}, includes: ['^id$']},
  {kv: {path: secret/gen/others}, includes: ['^(password|second)$'], rewrite: [{pattern: '^', replacement: DB_}], generate: [%s]}]}`
	const first = "{key: password, passwordPolicy: letters}"
	l.apply(t, resource("VaultSecret", generateNamespace, "others", fmt.Sprintf(spec, first)))
	before["password"] = l.password(t, "others", "gen/others", 2)
	if after := l.stored(t, "gen/others", 2); !reflect.DeepEqual(before, after) {
		t.Errorf("the other keys changed:\n%v\n%v", before, after)
	}
	l.apply(t, resource("VaultSecret", generateNamespace, "others", fmt.Sprintf(spec, first+", {key: second, passwordPolicy: letters}")))
	l.password(t, "others", "gen/others", 3)
	l.holds(t, generateNamespace, "others", map[string]string{
		"id": fmt.Sprint(before["id"]), "DB_password": fmt.Sprint(before["password"]), "DB_second": fmt.Sprint(l.stored(t, "gen/others", 3)["second"]),
	})
}

func (l *generateLab) testRaces(t *testing.T) {
	for name, key := range map[string]string{"wins": "gen/wins", "wins-least": "least/wins"} {
		l.before.Store("secret/data/"+key, func() { l.put(t, key, map[string]any{"password": canary + "theirs"}) })
		l.apply(t, generating(name, "secret/"+key, ""))
		l.holds(t, generateNamespace, name, map[string]string{"password": canary + "theirs"})
		l.stored(t, key, 1)
	}
	l.before.Store("secret/data/gen/retried", func() { l.put(t, "gen/retried", map[string]any{"user": "app"}) })
	l.apply(t, generating("retried", "secret/gen/retried", ""))
	l.holds(t, generateNamespace, "retried", map[string]string{"user": "app", "password": l.password(t, "retried", "gen/retried", 2)})

	for i := range 4 {
		l.apply(t, generating(fmt.Sprint("rival-", i), "secret/gen/rivals", ""))
	}
	for i := range 4 {
		name := fmt.Sprint("rival-", i)
		l.holds(t, generateNamespace, name, map[string]string{"password": l.password(t, name, "gen/rivals", 1)})
	}
	if out := l.kubectl(t, "", "get", "events", "-n", generateNamespace, "--field-selector=involvedObject.name=wins-least"); strings.Contains(out, "Warning") {
		t.Errorf("losing a race is reported as a problem:\n%s", out)
	}
}

// The operator cannot know whether a write without a response has happened.
func (l *generateLab) testLostResponse(t *testing.T) {
	for name, hook := range map[string]func(func()){"arrived": func(forward func()) { forward() }, "dropped": func(func()) {}} {
		l.hooks.Store("secret/data/gen/"+name, hook)
		l.apply(t, generating(name, "secret/gen/"+name, ""))
		l.holds(t, generateNamespace, name, map[string]string{"password": l.password(t, name, "gen/"+name, 1)})
	}
}

func (l *generateLab) testDryRun(t *testing.T) {
	manifest := generating("dry", "secret/gen/dry", "")
	l.apply(t, strings.Replace(manifest, "metadata: {", "metadata: {annotations: {secrets.hashicorp.com/dry-run: 'true'}, ", 1))
	l.secretStatus(t, generateNamespace, "dry", "DryRun", "would generate password in secret/gen/dry, then write Secret dry")
	l.stored(t, "gen/dry", 0)
	l.gone(t, generateNamespace, "dry")
	l.apply(t, manifest)
	l.password(t, "dry", "gen/dry", 1)
}

func (l *generateLab) testRefusedSpecs(t *testing.T) {
	l.server.write(t, "sys/mounts/old", map[string]any{"type": "kv"})
	l.apply(t, generating("v1", "old/app", ""))
	l.secretStatus(t, generateNamespace, "v1", "InvalidSpec", "check-and-set", "vault kv enable-versioning old/")
	if keys, err := l.server.root.Logical().ListWithContext(t.Context(), "old"); keys != nil || err != nil {
		t.Errorf("KV version 1 was written: %v, %v", keys, err)
	}
	l.apply(t, generating("pinned", "secret/gen/pinned?version=1", ""))
	l.secretStatus(t, generateNamespace, "pinned", "InvalidSpec", "only on the latest version")
	const entry = "{key: a, passwordPolicy: letters}"
	for source, want := range map[string]string{
		"{path: secret/data/a, generate: [" + entry + "]}":                         "generate works only with kv, not with find or path",
		"{find: {path: secret/a}, generate: [" + entry + "]}":                      "generate works only with kv, not with find or path",
		"{kv: {path: secret/a}, generate: [" + entry + ", " + entry + "]}":         "Duplicate value",
		"{kv: {path: secret/a}, generate: [{key: a, passwordPolicy: ../../seal}]}": "passwordPolicy",
	} {
		out, err := l.try(resource("VaultSecret", generateNamespace, "bad", "{vaultAuthRef: a, target: {name: bad}, sources: ["+source+"]}"), "create", "--dry-run=server", "-f", "-")
		if err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: %v, want %q:\n%s", source, err, want, out)
		}
	}
}

// The operator has cached a KV v2 mount that is now KV v1, where a write would ignore check-and-set.
func (l *generateLab) testSwappedMount(t *testing.T) {
	l.server.write(t, "sys/mounts/swapped", map[string]any{"type": "kv-v2"})
	l.apply(t, strings.NewReplacer("letters", "swapped", "refreshAfter: 1s", "refreshAfter: 3s").Replace(generating("swapped", "swapped/app", "")))
	l.secretStatus(t, generateNamespace, "swapped", "NotFound", "no password policy")
	l.deletePath(t, "sys/mounts/swapped")
	l.server.write(t, "sys/mounts/swapped", map[string]any{"type": "kv"})
	l.server.write(t, "sys/policies/password/swapped", map[string]any{"policy": passwordPolicy})
	l.secretStatus(t, generateNamespace, "swapped", "InvalidSpec", "check-and-set")
	if keys, err := l.server.root.Logical().ListWithContext(t.Context(), "swapped"); keys != nil || err != nil {
		t.Errorf("KV version 1 was written: %v, %v", keys, err)
	}
}

func (l *generateLab) testAnyOrder(t *testing.T) {
	l.apply(t, strings.NewReplacer("role: generate", "role: late", "letters", "late").Replace(generating("late", "late/app", "")))
	expect := func(reason, says string) { t.Helper(); l.secretStatus(t, generateNamespace, "late", reason, says) }
	allow := func(hcl string) { l.server.write(t, "sys/policies/acl/late", map[string]any{"policy": hcl}) }
	const mayGenerate = `path "sys/policies/password/late/generate" { capabilities = ["read"] }` + "\n"
	expect("LoginFailed", "late")
	l.server.write(t, "auth/kubernetes/role/late", map[string]any{
		"bound_service_account_names": "default", "bound_service_account_namespaces": generateNamespace, "token_policies": "late",
	})
	expect("PermissionDenied", `"read" on late/data/app`)
	allow(`path "late/data/app" { capabilities = ["read"] }`)
	expect("MountNotFound", "late/")
	l.server.write(t, "sys/mounts/late", map[string]any{"type": "kv-v2"})
	expect("PermissionDenied", `"read" on sys/policies/password/late/generate`)
	allow(mayGenerate + `path "late/data/app" { capabilities = ["read"] }`)
	expect("NotFound", `no password policy "late"`)
	l.wantPlugin(t, 1, `STOP policy to generate key password, role late needs a policy with path "late/data/app" { capabilities = ["create"] }`, "explain", "late", "--login")
	const lacksCreate = `The rule "late/data/app" applies, but it lacks the create capability.`
	explains := l.server.Cluster != nil // a real Vault does not
	if explains {
		l.wantPlugin(t, 1, "why "+lacksCreate, "explain", "late", "--login")
	}
	l.server.write(t, "sys/policies/password/late", map[string]any{"policy": passwordPolicy})
	expect("PermissionDenied", `"create" on late/data/app`)
	if explains {
		expect("PermissionDenied", lacksCreate)
	}
	allow(mayGenerate + `path "late/data/app" { capabilities = ["create", "read"] }`)
	expect("Valid", "version 1 of late/app")
}

// A new resource without a Secret has only the server's versions to go by.
func (l *generateLab) testHistory(t *testing.T) {
	with, without := map[string]any{"password": canary + "first"}, map[string]any{"user": "app"}
	for _, test := range []struct {
		name     string
		versions []map[string]any
		then     string // delete or destroy version 1
		keep     int
		says     string
	}{
		{"deleted", []map[string]any{with}, "delete", 0, "vault kv undelete -versions=1 secret/gen/deleted"},
		{"destroyed", []map[string]any{with}, "destroy", 0, "`vault kv put secret/gen/destroyed password=-`"},
		{"put", []map[string]any{with, without, without}, "", 0, "`vault kv get -version=1 -field=password secret/gen/put`, and write it back with `vault kv patch secret/gen/put password=-`"},
		{"hidden", []map[string]any{with, without}, "delete", 0, "cannot check whether the key had a value in version 1"},
		{"pruned", []map[string]any{with, without}, "", 1, "cannot check whether the key had a value in version 1"},
	} {
		key := "gen/" + test.name
		l.server.write(t, "secret/metadata/"+key, map[string]any{"max_versions": test.keep})
		for _, data := range test.versions {
			l.put(t, key, data)
		}
		if test.then != "" {
			l.server.write(t, "secret/"+test.then+"/"+key, map[string]any{"versions": []int{1}})
		}
		l.apply(t, generating(test.name, "secret/"+key, ""))
		l.secretStatus(t, generateNamespace, test.name, "GenerateRefused", test.says)
		l.stored(t, key, len(test.versions))
		l.gone(t, generateNamespace, test.name)
	}
	l.server.write(t, "secret/undelete/gen/deleted", map[string]any{"versions": []int{1}})
	l.holds(t, generateNamespace, "deleted", map[string]string{"password": canary + "first"})
}

// Either the status or the Secret is enough to remember a value that the server has lost.
func (l *generateLab) testEmptied(t *testing.T) {
	manifest := generating("emptied", "secret/gen/emptied", `deletionPolicy: Retain, template: {stringData: {url: 'pg://app:{{ .password }}@db'}}`)
	l.apply(t, manifest)
	password := l.password(t, "emptied", "gen/emptied", 1)
	want := map[string]string{"url": "pg://app:" + password + "@db"}
	l.deletePath(t, "secret/metadata/gen/emptied")
	l.secretStatus(t, generateNamespace, "emptied", "GenerateRefused", "the key had a value in version 1")
	l.wantPlugin(t, 1, "STOP path GenerateRefused", "explain", "emptied")
	l.wantPlugin(t, 1, "Key password is in the generate list, but is missing from secret/gen/emptied", "diff", "emptied")

	l.remove(t, &v1beta1.VaultSecret{}, generateNamespace, "emptied")
	l.apply(t, manifest)
	l.secretStatus(t, generateNamespace, "emptied", "GenerateRefused", "Secret emptied may hold a password that is still in use (keys: url)")
	l.holds(t, generateNamespace, "emptied", want)
	l.stored(t, "gen/emptied", 0)
	l.put(t, "gen/emptied", map[string]any{"password": password})
	l.password(t, "emptied", "gen/emptied", 1)

	l.deletePath(t, "secret/metadata/gen/emptied")
	l.secretStatus(t, generateNamespace, "emptied", "GenerateRefused")
	l.remove(t, &corev1.Secret{}, generateNamespace, "emptied")
	l.secretStatus(t, generateNamespace, "emptied", "GenerateRefused", "the key had a value in version 1", "Secret emptied was deleted and will be recreated")
	l.stored(t, "gen/emptied", 0)
}

// A value from another history of the secret must not replace the only copy of the password in use.
func (l *generateLab) testRestored(t *testing.T) {
	l.put(t, "gen/restored", map[string]any{"password": canary + "old"})
	l.put(t, "gen/restored", map[string]any{"password": canary + "in use"})
	l.apply(t, generating("restored", "secret/gen/restored", ""))
	l.secretStatus(t, generateNamespace, "restored", "Valid")
	l.deletePath(t, "secret/metadata/gen/restored")
	for version := 1; version <= 3; version++ { // below, at and above the version in the status
		l.put(t, "gen/restored", map[string]any{"password": canary + "old"})
		if code, out := runPlugin(t, nil, "sync", "restored", "--kubeconfig", l.cp.Kubeconfig, "-n", generateNamespace); code != 1 {
			t.Errorf("version %d is synced: %s", version, out)
		}
		l.secretStatus(t, generateNamespace, "restored", "ValueConflict", "delete Secret restored to accept the server's value")
		l.holds(t, generateNamespace, "restored", map[string]string{"password": canary + "in use"})
	}
	l.remove(t, &corev1.Secret{}, generateNamespace, "restored")
	l.holds(t, generateNamespace, "restored", map[string]string{"password": canary + "old"})
}

func (l *generateLab) testTakeover(t *testing.T) {
	for name, key := range map[string]string{"taken": "password", "renamed": "postgres-password"} {
		l.plain(t, generateNamespace, name, map[string]string{key: canary + name})
		l.apply(t, generating(name, "secret/gen/"+name, ""))
		l.secretStatus(t, generateNamespace, name, "TargetConflict")
		l.apply(t, generating(name, "secret/gen/"+name, "overwrite: true"))
		l.secretStatus(t, generateNamespace, name, "GenerateRefused", "(keys: "+key+")", "`vault kv put secret/gen/"+name+" password=-`")
		l.holds(t, generateNamespace, name, map[string]string{key: canary + name})
		l.stored(t, "gen/"+name, 0)
		l.put(t, "gen/"+name, map[string]any{"password": canary + name})
		l.secretStatus(t, generateNamespace, name, "Valid")
		l.holds(t, generateNamespace, name, map[string]string{"password": canary + name})
	}
	l.plain(t, generateNamespace, "blank", map[string]string{"password": ""})
	l.apply(t, generating("blank", "secret/gen/blank", "overwrite: true"))
	l.holds(t, generateNamespace, "blank", map[string]string{"password": l.password(t, "blank", "gen/blank", 1)})
}

func (l *generateLab) testTakeoverConflict(t *testing.T) {
	l.plain(t, generateNamespace, "differs", map[string]string{"password": canary + "in use"})
	l.put(t, "gen/differs", map[string]any{"password": canary + "other"})
	l.apply(t, generating("differs", "secret/gen/differs", "overwrite: true"))
	l.secretStatus(t, generateNamespace, "differs", "ValueConflict", "`vault kv patch secret/gen/differs password=-`")
	l.holds(t, generateNamespace, "differs", map[string]string{"password": canary + "in use"})
	l.put(t, "gen/differs", map[string]any{"password": canary + "in use"})
	l.secretStatus(t, generateNamespace, "differs", "Valid")

	// Another key that happens to have the server's value does not show that the password is the same.
	l.put(t, "gen/lookalike", map[string]any{"user": "postgres", "password": "postgres"})
	for name, data := range map[string]map[string]string{
		"like-user":     {"user": "postgres", "db-password": canary + "in use"},
		"like-previous": {"previous": "postgres", "password": canary + "in use"},
	} {
		l.plain(t, generateNamespace, name, data)
		l.apply(t, generating(name, "secret/gen/lookalike", "overwrite: true"))
		l.secretStatus(t, generateNamespace, name, "ValueConflict")
		l.holds(t, generateNamespace, name, data)
	}
}

// Wherever the operator is killed, the server gets one version, and the Secret no other value.
func (l *generateLab) testKilled(t *testing.T) {
	l.kubectl(t, "", "delete", "vaultsecrets", "--all", "-n", generateNamespace, "--wait=false")
	name := func(n int) string { return fmt.Sprint("killed-", n) }
	l.reap(t, l.scythe, victim{
		counts: steps(generateNamespace, "vaultsecrets", "PUT secret/data/gen/killed"), least: 6,
		change: func(n int) { l.apply(t, generating(name(n), "secret/gen/"+name(n), "")) },
		settled: func(n int) string {
			vs := &v1beta1.VaultSecret{}
			secret, wrong := l.sync(vs, &vs.Status.SyncStatus, generateNamespace, name(n))
			if wrong != "" {
				return wrong
			}
			if len(vs.Status.Generated) != 1 {
				return fmt.Sprintf("status.generated is %v", vs.Status.Generated)
			}
			return differs(secret, map[string]string{"password": l.password(t, name(n), "gen/"+name(n), 1)})
		},
	})
}

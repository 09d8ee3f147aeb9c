package kv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSpaceAroundPaths(t *testing.T) {
	root := startTreeServer(t)
	for name, test := range map[string]func(namesTest){
		"stray spaces are trimmed":    namesTest.trimsStraySpaces,
		"existing names are exact":    namesTest.prefersExistingNames,
		"deletions never fall back":   namesTest.deletesExactly,
		"narrow rights":               namesTest.resolvesWithNarrowRights,
		"plain paths need no lookups": namesTest.sendsNoLookups,
	} {
		t.Run(name, func(t *testing.T) { test(newNamesTest(newTreeTest(t, root))) })
	}
}

// expectOutput runs a command whose arguments are separated by "|".
func (t namesTest) expectOutput(line string, code int, want string) {
	t.Helper()
	t.pipe.Env["VAULT_TOKEN"] = t.token
	if got := t.pipe.Run(strings.Split(line, "|")...); got.Code != code || !strings.Contains(got.Stdout+got.Stderr, want) {
		t.Errorf("%q: want exit code %d and %q, got %+v", line, code, want, got)
	}
}

func (t namesTest) trimsStraySpaces() {
	envFile := filepath.Join(t.TempDir(), "env")
	if err := os.WriteFile(envFile, []byte("K='vault://v2/app #k'\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, step := range [][2]string{
		{"kv|put|v2/app |k=one", "v2/data/app\n"},
		{"kv|patch|-mount=v2 | app|k=two", "v2/data/app\n"},
		{"kv|get|-field=k| v2/app", "two"},
		{"kv|get|-field=k|v2/app\u00a0", "two"},
		{"kv|get|-wrap-ttl=1m|v2/app ", "wrapping_token"},
		{"kv|put|-output-curl-string|v2/app |k=x", "/v1/v2/data/app\n"},
		{"kv|put|-output-policy|v2/app |k=x", `path "v2/data/app"`},
		{"kv|list|v2 ", "app"},
		{"kv|list|-recursive|-mount=v2 ", "app"},
		{"kv|cp|-mount=v2 |app|copy", "v2/copy"},
		{"write| v1/dir/app |k=one", "to: v1/dir/app\n"},
		{"read|-field=k|v1/dir/app ", "one"},
		{"list|v1/dir ", "app"},
		{"kv|put|v1/jobs/delete/app |k=one", "to: v1/jobs/delete/app\n"},
		{"read|-field=k|v1/jobs/delete/app ", "one"},
		{"read|v2/config ", "max_versions"},
		{"policy|who|v2/app ", "v2/data/app"},
		{"path-help| v1/", "DESCRIPTION"},
		{"run|-mask|-env=K=v2/app #k|true", ""},
		{"run|-mask|-env-file=" + envFile + "|true", ""},
		{"agent|generate-config|-type=env-template|-path=v2/app |" + envFile + ".hcl", ""},
		{"secrets|enable|-path=ca |pki", "at: ca/"},
		{"secrets|tune|-max-lease-ttl=99h|ca ", "at: ca/"},
		{"secrets|move|ca|root ", "to root/."},
		{"write|root/root/generate/internal |common_name=ca|key_type=ec|ttl=9h", "BEGIN CERTIFICATE"},
		{"pki|verify-sign| root/issuer/default|root/issuer/default ", "true"},
		{"auth|enable|-path=people |userpass", "at: people/"},
		{"auth|tune|-description=x|people ", "at: people/"},
		{"write|auth/people/users/ada |password=long-enough-password", "users/ada\n"},
		{"login|-no-store|-method=userpass|-path=people |username=ada|password=long-enough-password", "token"},
	} {
		t.expectOutput(step[0], 0, step[1])
	}
	t.expectField("v2/metadata/app", "current_version", "2")
}

func (t namesTest) prefersExistingNames() {
	t.write("sys/mounts/v1 ", `{"type":"kv"}`)
	t.write("sys/mounts/ v1", `{"type":"kv"}`)
	t.write("identity/entity/name/ada ", `{}`)
	t.put(`{"k":"exact"}`, "v2/db ", "v2/dir /inner", "v1 /db")
	t.put(treeData, "v2/db", "v2/dir/other", "v1/db")

	for _, step := range [][2]string{
		{"kv|get|-mount=v1 |db", "exact"},
		{"kv|put| v1/db|k=new", "to:  v1/db"},
		{"kv|list|v2/dir ", "inner"},
		{"read|v2/data/db ", "exact"},
		{"read|-field=name|identity/entity/name/ada /.", "ada "},
		{"kv|put|-wrap-ttl=1m|v2/db |k=exact", "wrapping_token"},
		{"kv|put|-output-curl-string|v2/db |k=x", "/v1/v2/data/db%20"},
		{"kv|put|-output-policy|v2/db |k=x", `path "v2/data/db "`},
		{"kv|put|-mount=/ v1|/ ui /.|k=x", "to:  v1/ ui \n"},
		{"kv|put|v2/new /.|k=x", "v2/data/new \n"},
		{"secrets|tune|-description=x|v1 /", "at: v1 /"},
		{"run|-mask|-env=K=v2/db #k|sh|-c|test $K = exact", ""},
		{"secrets|disable|v1 ", ""},
		{"secrets|disable| v1", ""},
	} {
		t.expectOutput(step[0], 0, step[1])
	}
	t.expect(treeData, "v2/db", "v1/db")
}

func (t namesTest) deletesExactly() {
	t.put(treeData, "v2/db", "v1/db")
	for _, line := range []string{
		"kv|delete|v2/db ", "kv|destroy|-versions=1|v2/db ", "kv|metadata|delete|-mount=v2| db", "delete|v1/db ", "delete|v1/db \r", "delete|v1/db\u00a0",
		"secrets|disable|v1 ",
		"write|v2/destroy/db |versions=1", "write|v2/delete/db |versions=1", "write|-f|sys/leases/revoke-prefix/v1 ",
	} {
		t.expectOutput(line, 0, "which is part of the name")
	}
	for _, line := range []string{"kv|delete|-mount=v1 |db", "kv|mv|-mount=v1 |db|moved", "secrets|move|v1 |moved"} {
		t.expectOutput(line, 2, "which is part of the name")
	}

	t.expectOutput("recover|v2/db ", 1, "which is part of the name")
	t.expect(treeData, "v2/db", "v1/db")
}

func (t namesTest) resolvesWithNarrowRights() {
	t.put(treeData, "v2/db", "v2/app")
	t.put(`{"k":"exact"}`, "v2/db ")
	t.write("sys/mounts/transit", `{"type":"transit"}`)
	t.write("transit/keys/app", `{}`)

	t.login("v2/data/* read update", "transit/encrypt/* update")
	t.expectOutput("kv|get|v2/db ", 0, "exact")
	t.expectOutput("kv|put|v2/app |k=x", 0, "v2/data/app\n")
	t.expectOutput("write|transit/encrypt/app |plaintext=eA==", 0, "vault:v1:")

	t.login("v2/data/app update")
	t.expectOutput("kv|put|v2/app |k=x", 0, "v2/data/app\n")

	t.login("sys/mounts/v1/tune update")
	t.expectOutput("secrets|tune|-description=x|v1 ", 0, "at: v1/")

	t.login("v2/data/* create update")
	t.expectOutput("kv|put|v2/app |k=x", 0, "If it is part of the name, write 'v2/app /.'")
	t.expectOutput("kv|put|-output-policy|v2/app |k=x", 0, `path "v2/data/app"`)
	t.expect(`{"k":"exact"}`, "v2/db ")
	t.expectOutput("kv|put|v2/db /.|k=x", 0, "v2/data/db \n")
	t.expect(treeData, "v2/db")

	denied := t.tty
	denied.Env["VAULT_TOKEN"] = t.token
	want := "policy explain -address=" + denied.Env["VAULT_ADDR"] + " -api -capability=read 'v2/data/db /.'"
	if got := denied.Run("kv", "get", "v2/db /."); !strings.Contains(got.Stderr, want) {
		t.Errorf("the suggestion does not name the secret exactly: %+v", got)
	}
}

func (t namesTest) sendsNoLookups() {
	t.put(`{"k":"v"}`, "v2/db")
	var counts []int64
	for _, line := range []string{"get v2/db", "get v2/db\r\n", "put -mount=v2 db k=x"} {
		t.kv(line, 0)
		counts = append(counts, t.requests.Load())
	}
	if !slices.Equal(counts, []int64{2, 2, 2}) {
		t.Errorf("the commands sent %v requests, want the preflight and one more", counts)
	}
}

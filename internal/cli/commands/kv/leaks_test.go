package kv

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// treeTest.kv fails if the output has "s3cret-value".
const (
	leakedValue = "first-s3cret-value"
	otherValue  = "other-s3cret-value"
	noLeaks     = "No leaks found"
	incomplete  = "The search is incomplete"
)

func TestLeaks(t *testing.T) {
	root := startTreeServer(t)
	for name, test := range map[string]func(*treeTest){
		"versions":       (*treeTest).findsAllVersions,
		"filters":        (*treeTest).skipsShortAndPublicValues,
		"files":          (*treeTest).searchesFiles,
		"names":          (*treeTest).masksValuesInNames,
		"json":           (*treeTest).reportsLeaksAsJSON,
		"usage":          (*treeTest).failsWithoutASearch,
		"limit":          (*treeTest).limitsFindings,
		"narrow-policy":  (*treeTest).searchesWithANarrowPolicy,
		"unlistable":     (*treeTest).noticesUnlistableSecrets,
		"server-errors":  (*treeTest).survivesOnlyRateLimits,
		"namespace":      (*treeTest).searchesANamespace,
		"tracking":       (*treeTest).leavesSecretsUnread,
		"staged":         (*treeTest).searchesTheIndex,
		"history":        (*treeTest).searchesAllRefs,
		"clones":         (*treeTest).noticesMissingHistory,
		"ignore":         (*treeTest).ignoresKeys,
		"archives":       (*treeTest).unpacksArchives,
		"empty":          (*treeTest).failsWithoutText,
		"interrupt":      (*treeTest).reportsFindingsAfterAnInterrupt,
		"nothing-staged": (*treeTest).readsNothingForAnEmptyCommit,
		"exact-rules":    (*treeTest).readsSecretsThatRulesName,
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			test(newTreeTest(t, root))
		})
	}
}

func (t *treeTest) must(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (t *treeTest) writeFile(name string, lines ...string) {
	t.Helper()
	t.must(os.MkdirAll(filepath.Dir(name), 0o700))
	t.must(os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o600))
}

// leaks expects exactly these findings, and returns the output.
func (t *treeTest) leaks(args string, findings ...string) string {
	t.Helper()
	out := t.kv("leaks "+args, 1)
	if want := strings.Join(findings, "\n") + "\nFound "; !strings.HasPrefix(out, want) {
		t.Errorf("kv leaks %s: got\n%s\nwant\n%s", args, out, want)
	}
	return out
}

func (t *treeTest) leaksIncomplete(args string, wants ...string) {
	t.Helper()
	if out := t.kv("leaks "+args, 2, wants...); strings.Contains(out, noLeaks) {
		t.Errorf("kv leaks %s says %q:\n%s", args, noLeaks, out)
	}
}

func (t *treeTest) loginWithPolicy(policy string) {
	t.must(t.root.Sys().PutPolicy("leaks", policy))
	secret, err := t.root.Logical().Write("auth/token/create", map[string]any{"policies": []string{"leaks"}})
	t.must(err)
	t.token = secret.Auth.ClientToken
}

func (t *treeTest) findsAllVersions() {
	t.write("v2/metadata/db", `{"max_versions":5}`)
	for _, name := range []string{"pruned", "old", "old", "deleted", "kept", "kept"} {
		t.put(`{"k":"`+name+`-s3cret-value"}`, "v2/db")
	}
	t.put(treeData, "v1/a/b", "v2/gone")
	t.put(treeOther, "v2/gone")
	t.kv("delete -versions=4 v2/db", 0)
	t.kv("delete v2/gone", 0)

	t.writeFile("f", "pruned-s3cret-value", "old-s3cret-value", "deleted-s3cret-value", "kept-s3cret-value", leakedValue)
	t.leaks("f", "f:2  v2/db#k  old version 3", "f:4  v2/db#k  current", "f:5  v1/a/b#k  current", "f:5  v2/gone#k  old version 1")
	t.leaks("-path=v1/a -path=v2/gone f", "f:5  v1/a/b#k  current", "f:5  v2/gone#k  old version 1")

	t.writeFile("clean", "nothing here")
	t.kv("leaks clean", 0, noLeaks+". Searched 1 file for 3 values of 3 secrets.", "2 deleted versions")
}

func (t *treeTest) skipsShortAndPublicValues() {
	t.put(`{"host":"db.example.com","user":"shop_user","pin":"98765",
		"url":"postgres://shop_user:an%2Fs3cret-value@db.example.com/shop"}`, "v2/db")
	auth := base64.StdEncoding.EncodeToString([]byte("ann:an/s3cret-value"))
	pullSecret := base64.StdEncoding.EncodeToString([]byte(`{"auth":"` + auth + `"}`))
	t.writeFile("f", "db.example.com", "shop_user", "98765", pullSecret, "postgres://shop_user:an%2Fs3cret-value@db.example.com/shop")

	out := t.leaks("f", "f:4  v2/db#url  current", "f:5  v2/db#url  current")
	if !strings.Contains(out, "1 short value (see -min-length), 2 public values (see -include-public)") {
		t.Error(out)
	}
	t.kv("leaks -include-public f", 1, "f:1  v2/db#host", "f:2  v2/db#user")
	t.kv("leaks -min-length=5 f", 1, "f:3  v2/db#pin")
}

func (t *treeTest) searchesFiles() {
	t.put(treeData, "v1/a")
	t.writeFile("outside", leakedValue)
	t.writeFile("dir/.hidden/binary", "\x7fELF\x00\xff", leakedValue+"\x00\xfe")
	t.writeFile("dir/line\nbreak", leakedValue)
	t.must(os.Symlink("../outside", "dir/link"))
	t.must(os.Symlink(".", "dir/loop"))
	t.must(syscall.Mkfifo("dir/fifo", 0o600))

	out := t.leaks("dir/", "dir/.hidden/binary:2  v1/a#k  current", `"dir/line\nbreak":1  v1/a#k  current`)
	if !strings.Contains(out, "1 special file, 2 symbolic links") {
		t.Error(out)
	}
	t.leaks("dir/link", "dir/link:1  v1/a#k  current")

	written := make(chan error, 1)
	go func() { written <- os.WriteFile("dir/fifo", []byte(leakedValue), 0) }()
	t.leaks("dir/fifo", "dir/fifo:1  v1/a#k  current")
	t.must(<-written)

	t.leaksIncomplete("missing", "missing: no such file", incomplete)
	t.leaksIncomplete("/proc/self/mem", "input/output error") // even root cannot read its start
	t.kv("leaks missing outside", 1, "outside:1", incomplete)

	terminal := clitest.Terminal{Stdin: "\n" + leakedValue, Env: map[string]string{"VAULT_ADDR": t.root.Address(), "VAULT_TOKEN": "root"}}
	if got := terminal.Run("kv", "leaks", "-"); got.Code != 1 || got.Stdout != "-:2  v1/a#k  current\n" {
		t.Errorf("stdin: %+v", got)
	}
}

func (t *treeTest) masksValuesInNames() {
	t.put(treeData, "v1/a")
	t.put(`{"k":"with/s3cret-value"}`, "v1/b")
	t.put(`{"`+otherValue+`":"`+otherValue+`"}`, "v1/"+otherValue)
	t.writeFile("dir/"+leakedValue+".txt", otherValue)
	t.writeFile("dir/with/s3cret-value")

	t.leaks("dir", "dir/<masked> (name)  v1/a#k  current", "dir/<masked>:1  v1/<masked>#<masked>  current",
		"dir/<masked> (name)  v1/b#k  current")
	t.kv("leaks -format=json dir", 1, "masked")
	t.leaksIncomplete(leakedValue, "<masked>")

	t.at(1, "GET v1/b").response = clitest.Response{Status: 405, Body: `{"errors":["about ` + leakedValue + `"]}`}
	t.leaksIncomplete("dir", "about <masked>")

	t.put(`{"k":"correct horse battery"}`, "v1/c")
	t.at(1, "GET v1/b").response = clitest.Response{Status: 400, Body: `{"errors":["about correct horse battery here"]}`}
	t.kv("leaks dir", 1, "cannot read v1/b: about <masked> here")
}

func (t *treeTest) reportsLeaksAsJSON() {
	t.put(treeData, "v2/a")
	t.put(treeOther, "v2/a")
	t.writeFile("f", leakedValue)

	var got, want any
	t.must(json.Unmarshal([]byte(t.kv("leaks -format=json f missing", 1)), &got))
	t.must(json.Unmarshal([]byte(`{
		"findings": [{"in": "content", "file": "f", "line": 1, "path": "v2/a", "key": "k", "version": 1, "current": false}],
		"complete": false,
		"errors": ["stat missing: no such file or directory"],
		"counts": {"secrets": 1, "values": 2, "short_values": 0, "public_values": 0, "deleted_versions": 0, "denied_folders": 0,
			"ignored_values": 0,
			"denied_secrets": 0, "denied_version_histories": 0, "files": 1, "messages": 0, "skipped_files": {}}}`), &want))
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v\nwant %v", got, want)
	}
	t.kv("leaks -format=json /dev/null", 0, `"findings": []`, `"complete": true`)
}

func (t *treeTest) failsWithoutASearch() {
	t.writeFile("f")
	t.leaksIncomplete("f", "no value to search for")

	t.put(treeData, "v2/a")
	t.kv("leaks", 2, "Nothing to search")
	t.leaksIncomplete("-stagd f", "-stagd")
	t.leaksIncomplete("f -stagd", "Did you mean -staged?")
	t.leaksIncomplete("-min-length=3 f", "-min-length")
	t.leaksIncomplete("-path=v2/a -path=v2/typo f", "no secret at v2/typo")
	t.leaksIncomplete("-path=sys/policy f", "not in a KV engine")
	t.leaksIncomplete("-wrap-ttl=1m f", "-wrap-ttl")

	t.token = "expired"
	t.leaksIncomplete("f", "403")
}

func (t *treeTest) limitsFindings() {
	t.put(treeData, "v1/a")
	t.writeFile("f", strings.Repeat(leakedValue+"\n", maxFindings+1))
	t.kv("leaks f", 1, fmt.Sprintf("only the first %d", maxFindings), incomplete)
}

func (t *treeTest) searchesWithANarrowPolicy() {
	t.put(treeData, "v2/apps/shop/db", "v2/apps/shop/denied", "v2/apps/shop/hidden/x", "v2/apps/blog/db")
	t.put(treeData, "v1/shared/smtp", "v1/shared/other")
	t.put(treeOther, "v2/apps/shop/db", "v2/apps/shop/limited")
	t.put(`{"k":"limited-s3cret-value"}`, "v2/apps/shop/limited")
	t.loginWithPolicy(`
		path "v2/data/apps/shop/*" { capabilities = ["read"] }
		path "v2/metadata/apps/shop/*" { capabilities = ["list"] }
		path "v2/data/apps/shop/denied" { capabilities = ["deny"] }
		path "v2/data/apps/shop/hidden/*" { capabilities = ["deny"] }
		path "v2/metadata/apps/shop/hidden*" { capabilities = ["deny"] }
		path "v2/data/apps/shop/limited" { capabilities = ["read"], allowed_parameters = { "other" = [] } }
		path "v1/shared/smtp" { capabilities = ["read"] }
		path "v1/../cubbyhole/x" { capabilities = ["read"] }`)
	t.kv("put cubbyhole/x k="+leakedValue, 0)

	t.writeFile("f", leakedValue, "limited-s3cret-value")
	t.leaks("f", "f:1  v1/shared/smtp#k  current", "f:1  v2/apps/shop/db#k  old version 1", "f:2  v2/apps/shop/limited#k  current")

	t.writeFile("clean")
	t.kv("leaks clean", 0, noLeaks, "3 folders that you may not list", "1 secret that you may not read", "1 secret whose old versions")
	t.kv("leaks -path=v2/apps/shop clean", 0, noLeaks, "1 folder that you may not list")
	t.leaksIncomplete("-path=v2/apps/shop -path=v2/apps/blog clean", "no secret at v2/apps/blog")
}

func (t *treeTest) noticesUnlistableSecrets() {
	t.put(treeData, "v1/a", "v2/apps/shop", "v2/apps/shop/db")
	t.writeFile("clean")

	for rule, folder := range map[string]string{
		"v2/data/*":           "v2/",
		"v2/data/apps/shop/*": "v2/apps/shop",
		"v2/+/apps/shop/d*":   "v2/apps/shop",
		"v2/data/+/shop/*":    "v2/",
		"v2/data/apps/+/db":   "v2/apps",
	} {
		capabilities := `{ capabilities = ["read"] }`
		t.loginWithPolicy(`path "v1/a" ` + capabilities + ` path "` + rule + `" ` + capabilities)
		t.leaksIncomplete("clean", "may read in "+folder+", but not list")
		t.kv("leaks -path=v2/apps/shop/db clean", 0, noLeaks)
	}

	t.login("v2/data/* read", "v1/* read list")
	t.leaksIncomplete("-path=v2/apps/shop/ clean", "but not list")

	t.login("v2/data/apps/shop/db read", "v1/* read list")
	denied := clitest.Response{Status: 403, Body: `{"errors":["permission denied"]}`} // as Vault responds
	t.at(1, "GET sys/internal/ui/resultant-acl").response = denied
	t.leaksIncomplete("clean", "default policy")
}

func (t *treeTest) survivesOnlyRateLimits() {
	t.put(treeData, "v2/a/b", "v2/c")
	t.put(treeOther, "v2/a/b")
	t.writeFile("clean")

	for _, request := range []string{"GET sys/internal/ui/mounts", "GET v2/metadata/a", "GET v2/data/a/b"} {
		t.at(1, request).response = clitest.Response{Status: 400, Body: `{"errors":["refused"]}`}
		t.leaksIncomplete("clean", "refused")
	}
	t.at(2, "GET v2/data/a/b").response = clitest.OK(`{"data":{"data":{},"metadata":{"version":2}}}`)
	t.leaksIncomplete("clean", "proxy")

	t.at(1, "GET v2/data/c").act = func() { t.interrupt() }
	t.leaksIncomplete("clean", "Interrupted")

	t.write("sys/quotas/rate-limit/leaks", `{"path":"v2/","rate":2}`)
	defer func() { _, _ = t.root.Logical().Delete("sys/quotas/rate-limit/leaks") }()
	t.writeFile("f", leakedValue)
	t.leaks("f", "f:1  v2/a/b#k  old version 1", "f:1  v2/c#k  current")
}

func (t *treeTest) searchesANamespace() {
	if _, err := t.root.Logical().Write("sys/namespaces/team", nil); err != nil && os.Getenv("VAULT") != "" {
		t.Skip("this server has no namespaces")
	}
	t.write("team/sys/mounts/kv", `{"type":"kv"}`)
	t.write("team/sys/policy/shop", `{"policy":"path \"kv/shop/*\" { capabilities = [\"read\", \"list\"] }"}`)
	t.put(treeData, "team/kv/shop/db", "v1/a")
	secret, err := t.root.Logical().Write("team/auth/token/create", map[string]any{"policies": []string{"shop"}})
	t.must(err)

	t.writeFile("f", leakedValue)
	for _, token := range []string{"root", secret.Auth.ClientToken} {
		t.token = token
		t.leaks("-namespace=team f", "f:1  kv/shop/db#k  current")
	}
}

func (t *treeTest) leavesSecretsUnread() {
	if os.Getenv("VAULT") != "" {
		t.Skip("Vault does not track reads")
	}
	t.put(treeData, "v2/searched", "v2/used")
	t.kv("leaks -path=v2/searched /dev/null", 0)
	t.expect(treeData, "v2/used")
	t.kv("stale", 0) // stores the pending reads

	t.kv("metadata get v2/used", 0, "last_read")
	if out := t.kv("metadata get v2/searched", 0); strings.Contains(out, "last_read") {
		t.Errorf("the search counts as use:\n%s", out)
	}
}

func (t *treeTest) ignoresKeys() {
	t.put(`{"color":"turquoise","shape":"rectangle","k":"`+leakedValue+`"}`, "v2/a")
	t.put(`{"color":"turquoise"}`, "v2/b")
	t.writeFile("f", "turquoise", "rectangle", leakedValue)

	out := t.leaks("-ignore=v2/a#color -ignore=v2/a#shape f", "f:1  v2/b#color  current", "f:3  v2/a#k  current")
	if !strings.Contains(out, "2 ignored values") {
		t.Error(out)
	}
	t.leaksIncomplete("-ignore=v2/a f", "-ignore needs")
}

func (t *treeTest) unpacksArchives() {
	t.put(treeData, "v1/a")
	t.writeFile("log.gz", t.gzip("\n"+leakedValue))
	t.writeFile("chart.tgz", t.gzip(t.tar("charts/db.tgz", t.gzip(t.tar("values.yaml", leakedValue)))))
	t.leaks("log.gz chart.tgz", "log.gz:2  v1/a#k  current", "chart.tgz!charts/db.tgz!values.yaml:1  v1/a#k  current")

	t.writeFile("cut.gz", t.gzip("nothing here")[:15])
	t.leaksIncomplete("cut.gz", "cannot read cut.gz")

	t.writeFile("dir/a.zip", "PK\x03\x04")
	t.writeFile("dir/a.bz2", "BZh91AY&SY")
	t.leaksIncomplete("dir/a.zip", "nothing was searched in dir/a.zip")
	t.writeFile("dir/clean")
	t.kv("leaks dir", 0, "but others were skipped. Searched 1 file", "Skipped: 2 compressed files")

	var packed strings.Builder
	w := tar.NewWriter(&packed)
	t.must(w.WriteHeader(&tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: leakedValue}))
	t.must(w.WriteHeader(&tar.Header{Name: leakedValue, Typeflag: tar.TypeDir}))
	t.must(w.Close())
	t.writeFile("headers.tar", packed.String())
	t.kv("leaks headers.tar", 1, "headers.tar!link:1", "<masked> (name)")

	t.put(`{"db":"Sommerregen"}`, "v1/passwords")
	t.writeFile("word", "Sommerregen")
	t.leaks("word", "word:1  v1/passwords#db  current")
}

func (t *treeTest) gzip(text string) string {
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	t.must(errors.Join(err, w.Close()))
	return packed.String()
}

func (t *treeTest) tar(name, text string) string {
	var packed strings.Builder
	w := tar.NewWriter(&packed)
	t.must(w.WriteHeader(&tar.Header{Name: name, Size: int64(len(text))}))
	_, err := w.Write([]byte(text))
	t.must(errors.Join(err, w.Close()))
	return packed.String()
}

func (t *treeTest) failsWithoutText() {
	t.put(treeData, "v1/a")
	t.must(os.MkdirAll("dir/empty", 0o700))
	t.writeFile("clean")
	t.leaksIncomplete("clean dir", "nothing was searched in dir")

	terminal := clitest.Terminal{Env: map[string]string{"VAULT_ADDR": t.root.Address(), "VAULT_TOKEN": "root"}}
	if got := terminal.Run("kv", "leaks", "-"); got.Code != 2 || !strings.Contains(got.Stderr, "stdin is empty") {
		t.Errorf("stdin: %+v", got)
	}
}

func (t *treeTest) reportsFindingsAfterAnInterrupt() {
	t.put(treeData, "v1/a")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	stdin, producer := io.Pipe()
	defer producer.Close()
	go func() {
		_, _ = io.WriteString(producer, leakedValue)
		_, _ = producer.Write(nil) // returns when the command reads again
		interrupt()
	}()

	var out strings.Builder
	env := map[string]string{"VAULT_ADDR": t.root.Address(), "VAULT_TOKEN": "root"}
	lookupEnv := func(name string) (string, bool) { return env[name], env[name] != "" }
	sys := cli.IO{Stdin: stdin, Stdout: &out, Stderr: &out, LookupEnv: lookupEnv}
	code := cli.Run(ctx, strings.Fields("vault kv leaks -"), sys, clitest.NewTable(cli.Build{}), nil)
	if want := "-:1  v1/a#k  current\nError: interrupted"; code != 1 || !strings.HasPrefix(out.String(), want) {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
	if !strings.Contains(out.String(), incomplete) {
		t.Error(&out)
	}
}

func (t *treeTest) readsSecretsThatRulesName() {
	t.put(treeData, "v2/plain", "v2/other")
	t.writeFile("clean")
	for _, rule := range []string{"v2/+/plain", "+/data/plain"} {
		t.loginWithPolicy(`path "` + rule + `" { capabilities = ["read"] }`)
		t.kv("leaks clean", 0, noLeaks, "of 1 secret.")
	}

	t.loginWithPolicy(`path "v2/+/plain*" { capabilities = ["read"] }`)
	t.leaksIncomplete("clean", "may read in v2/, but not list")
}

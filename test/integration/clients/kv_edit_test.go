//go:build clients

package clients

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/terminal"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// expectOutput types commands, and checks that the output has each of wants.
func expectOutput(t *testing.T, term *terminal.Terminal, commands string, wants ...string) string {
	t.Helper()
	out, _ := term.Type(t.Context(), commands)
	for _, want := range wants {
		if !strings.Contains(out, want) {
			t.Errorf("%s\n%s\nwant %q", commands, out, want)
		}
	}
	return out
}

// unreliableProxy disturbs the first write to some secrets.
func unreliableProxy(t *testing.T, s *server) string {
	proxy := httputil.NewSingleHostReverseProxy(must[*url.URL](t)(url.Parse(s.addr)))
	var disturbed atomic.Value
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault := ""
		if r.Method == http.MethodPut {
			if previous := disturbed.Swap(r.URL.Path); previous != r.URL.Path {
				fault = filepath.Base(r.URL.Path)
			}
		}

		switch fault {
		case "race":
			s.shell(t, "vault kv patch secret/race b=theirs")
			proxy.ServeHTTP(w, r)
		case "outage":
			s.shell(t, "vault kv put v1/outage a=old b=theirs")
			w.WriteHeader(http.StatusServiceUnavailable)
		case "rounded":
			const body = `{"data":{"a":9007199254740992}}`
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
			proxy.ServeHTTP(w, r)
		case "lost", "other-login":
			proxy.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(http.StatusBadGateway)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(front.Close)
	return front.URL
}

func TestTerminalEdit(t *testing.T) {
	testenv.CatchSIGHUP(t)
	t.Parallel()
	s := startDev(t)
	s.shell(t, "vault secrets enable -path=v1 kv; vault secrets enable -path=upgraded kv")
	viaProxy := "VAULT_ADDR=" + unreliableProxy(t, s)

	const (
		change    = `sed -i s/old/new/ "$1"; `
		addTheirs = `vault kv put $P a=old b=theirs`
		old       = `{"a":"old"}`
		changed   = `{"a":"new"}`
		merged    = `{"a":"new","b":"theirs"}`
		typed     = `{"n":12345678901234567890,"o":{"l":[1.10,true,null]}}`
	)
	for _, tc := range []struct {
		path, prefix  string // prefix precedes the command
		first, second string // what the editor does each time
		code, says    string
		stored        string
		kept          bool
	}{
		{path: "secret/private", first: change + `echo $(stat -c %a "${1%/*}" "$1")`, code: "0", says: "700 600", stored: changed},
		{path: "secret/unchanged", code: "0", says: "No changes", stored: old},
		{path: "secret/emptied", first: `: >"$1"`, code: "0", says: "no keys", stored: old},
		{path: "secret/new", prefix: "vault kv metadata delete $P;", first: `echo '` + typed + `' >"$1"`, code: "0", stored: typed},
		{path: "secret/deleted", prefix: "vault kv delete $P;", first: `echo '` + changed + `' >"$1"`, code: "0", stored: changed},
		{path: "secret/syntax", first: change + `echo x >>"$1"`, second: `sed -i /x/d "$1"`, code: "0", says: "line 4", stored: changed},
		{path: "secret/conflict", first: change + addTheirs, code: "0", says: "changed while", stored: merged},
		{path: "v1/conflict", first: change + addTheirs, code: "0", says: "no check-and-set", stored: merged},
		{path: "secret/same", first: change + "vault kv put $P a=x", second: `sed -i '/^</d;/^=/,/^>/d' "$1"`, code: "0", stored: changed},
		{path: "secret/removed", first: change + "vault kv delete $P", code: "0", says: "was deleted", stored: changed},
		{path: "secret/race", prefix: viaProxy, first: change, code: "0", stored: merged},
		{path: "v1/outage", prefix: viaProxy, first: change, code: "0", stored: merged},
		{path: "secret/lost", prefix: viaProxy, first: change, code: "0", says: "version    2", stored: changed},
		{
			path: "secret/expired", prefix: "vault token create -field=token >~/.vault-token; VAULT_TOKEN=",
			first: change + "vault token revoke -self; vault login root", code: "0", says: "invalid token (HTTP 403)\n", stored: changed,
		},
		{
			path: "secret/other-login", prefix: "echo root >~/.vault-token; VAULT_TOKEN= " + viaProxy,
			first: change + "echo other >~/.vault-token", code: "0", stored: changed,
		},
		{path: "secret/rounded", prefix: viaProxy, first: `echo '{"a":9007199254740993}' >"$1"`, code: "0", says: `a number in "a"`},
		{path: "secret/detached", prefix: "vault kv delete $P;", code: "0", says: "--wait"},
		{
			path: "secret/recreated", first: change + "vault kv metadata delete $P; " + addTheirs,
			code: "0", says: "changed while", stored: merged,
		},
		{
			path: "upgraded/a", prefix: ": |", first: change + "vault kv enable-versioning upgraded",
			code: "2", says: "cannot read", stored: old, kept: true,
		},
		{path: "secret/script", prefix: ": |", first: change + addTheirs, code: "2", stored: `{"a":"old","b":"theirs"}`, kept: true},
		{path: "secret/truncated", first: `: >"$1"; exit 1`, code: "1", stored: old},
		{path: "secret/full", prefix: `sh -c 'ulimit -f 0; exec "$@"' sh`, code: "1", says: "set XDG_RUNTIME_DIR", stored: old},
		{path: "secret/crash", first: change + "exit 1", code: "1", stored: old, kept: true},
		{path: "secret/interrupt", first: `trap "" INT; kill -INT 0; ` + change + "kill -INT 0; vault status", code: "0", stored: changed},
		{path: "secret/term", first: change + "kill -TERM $PPID; read x", code: "1", stored: old},
		{path: "secret/hangup", first: change + "kill -HUP $PPID; read x", code: "1", stored: old},
		{path: "secret/wrapped", prefix: "VAULT_WRAP_TTL=1m", first: change, code: "1", stored: old},
		{path: "cubbyhole/other", first: change, code: "1", says: "not in a KV engine", stored: old},
	} {
		t.Run(tc.path, func(t *testing.T) {
			term := openTerminal(t, s.addr)
			term.ReplyTo(regexp.MustCompile(`keep the file: $`), func() string { return "" })
			script := "touch \"$1.swp\"\nif [ -e opened ]; then :\n" + tc.second + "\nelse touch opened\n" + tc.first + "\nfi"
			if err := os.WriteFile(filepath.Join(term.Dir, "my editor"), []byte(script), 0o600); err != nil {
				t.Fatal(err)
			}

			dir := t.TempDir()
			expectOutput(t, term, `export VISUAL="sh 'my editor'" XDG_RUNTIME_DIR=`+dir+" P="+tc.path+"; vault kv put $P a=old")
			out := expectOutput(t, term, tc.prefix+" vault kv edit $P; echo code $?", tc.says, "code "+tc.code+"\n")
			expectOutput(t, term, `vault kv get -format=json $P | tr -d ' \n'`, tc.stored)

			if !tc.kept {
				if left, _ := os.ReadDir(dir); len(left) > 0 {
					t.Errorf("left behind: %v", left)
				}
				return
			}
			left, _ := filepath.Glob(dir + "/*/*")
			if len(left) != 1 || !strings.Contains(out, left[0]) {
				t.Fatalf("kept %v, and printed:\n%s", left, out)
			}
			expectOutput(t, term, "cat "+left[0], `  "a": "new"`)
		})
	}
}

func TestTerminalValuePrompt(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	term := openTerminal(t, s.addr)
	long := strings.Repeat("s3cret", 2000)
	for prompt, reply := range map[string]string{
		"of short .*": " s3cret ",
		"of long .*":  long,
		"of pem .*":   "-----BEGIN KEY-----",
		"of lines .*": "\x1b[200~s3cret\rs3cret\r\x1b[201~",
		"type now":    "\r# one\r\x04",
		"to finish":   "s3cret\r\x04",
	} {
		term.ReplyTo(regexp.MustCompile(prompt+": $"), func() string { return reply })
	}

	if out := expectOutput(t, term, "stty echo; vault kv put secret/a short=- long=- pem=- lines=-"); strings.Contains(out, "s3cret") {
		t.Errorf("a value was echoed:\n%s", out)
	}
	expectOutput(t, term, "echo piped | vault kv patch secret/a pipe=-; vault kv get -format=json secret/a",
		`" s3cret "`, `"`+long+`"`, `"-----BEGIN KEY-----\ns3cret\n"`, `"s3cret\ns3cret\n\ns3cret\n"`, `"piped\n"`)

	for _, command := range []string{
		"vault kv put -non-interactive secret/a k=-; vault kv get -format=json secret/a",
		"vault write sys/policies/acl/a policy=-; vault read -format=json sys/policies/acl/a",
	} {
		expectOutput(t, term, "printf 'type %s: ' now; read; "+command+"; read", `"# one\n"`)
	}

	out, err := term.RunUntil(t.Context(), "vault kv put secret/a x=-; stty -a", regexp.MustCompile(`hidden\): $`), func() {})
	if err != nil || !strings.Contains(out, "interrupted") || !strings.Contains(out, " echo ") {
		t.Errorf("after Ctrl-C: %v\n%s", err, out)
	}
}

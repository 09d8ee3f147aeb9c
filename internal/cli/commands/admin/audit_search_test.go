package admin

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestAuditSearch(t *testing.T) {
	const record = `{"type":"response","auth":{"display_name":"eve\u001b[2J"},"request":{"path":"kv/a","namespace":{"path":"team/"}}}`
	pages := map[string]string{
		"":      `"next":"1"`,
		"1":     `"next":"2","skipped_lines":4,"records":[` + record + `]`,
		"2":     `"missing_nodes":[{"message":"n2 is sealed"}]`,
		"fails": `"next":"rejected","records":[` + record + `]`,
		"slow":  `"next":"interrupt"`,
		"large": `"next":"rejected","records":[{"padding":"` + strings.Repeat("x", maxAuditBytes) + `"}]`,
		"login": `"next":"2","log_starts":[{"message":"begins at noon"}],"records":[{"response":{"auth":{"display_name":"carol"}}}]`,
		"none":  `"searched_nodes":[],"missing_nodes":[{}]`,
		"vague": `"searched_nodes":null,"records":[` + record + `]`,
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch cursor := r.FormValue("cursor"); {
		case cursor == "interrupt":
			interrupt()
			<-r.Context().Done()
		case cursor == "rejected", strings.HasPrefix(r.FormValue("path_prefix"), "/"):
			http.Error(w, `{"errors":["cursor must be"]}`, http.StatusBadRequest)
			return
		}
		fmt.Fprintf(w, `{"data":{"searched_nodes":["n1"],%s}}`, pages[r.FormValue("cursor")])
	}))
	defer server.Close()
	term := clitest.NewTerminal(t, clitest.Serve(t, nil))
	for _, tc := range []struct {
		flag           string
		code           int
		stdout, stderr string
	}{
		{"-limit=1", 0, "-cursor=2", "4"},
		{"-limit=2", 3, "team/kv/a", "n2 is sealed"},
		{"-format=json", 3, "n2 is sealed", "n2 is sealed"},
		{"-cursor=2", 3, "No records", "n2 is sealed"},
		{"/kv/", 3, "team/kv/a", ""},
		{"-cursor=2 secret/pay", 3, "No records", "data/"},
		{"-cursor=fails", 2, "team/kv/a", "rejected the cursor"},
		{"-cursor=large", 0, "-cursor=rejected", ""},
		{"-cursor=login", 3, "carol", "begins at noon"},
		{"-cursor=none", 3, "No node", ""},
		{"-cursor=vague", 2, "", "which nodes"},
		{"-operation=write", 1, "", "update"},
		{"-from=1h -to=2h", 1, "", "earlier"},
		{"-limit=0", 1, "", "-limit"},
		{"-from=soon", 1, "", "-from"},
		{"-type=read", 1, "", "-type"},
	} {
		got := term.Run(strings.Fields("audit search -address=" + server.URL + " " + tc.flag)...)
		if got.Code != tc.code || !strings.Contains(got.Stdout, tc.stdout) || !strings.Contains(got.Stderr, tc.stderr) || strings.Contains(got.Stdout, "\x1b") {
			t.Errorf("%s: %+v", tc.flag, got)
		}
	}
	var out strings.Builder
	sys := cli.IO{Stdout: &out, Stderr: &out, LookupEnv: func(name string) (string, bool) { return term.Env[name], term.Env[name] != "" }}
	args := []string{"vault", "audit", "search", "-address=" + server.URL, "-cursor=slow"}
	if code := cli.Run(ctx, args, sys, clitest.NewTable(cli.Build{}), term.Programs); code == 0 || !strings.Contains(out.String(), "-cursor=interrupt") {
		t.Errorf("interrupted: exit code %d, output %q", code, &out)
	}
}

func TestAuditCallerNamesTheRole(t *testing.T) {
	for want, caller := range map[string]auditCaller{
		"approle (role web)":       {"approle", map[string]string{"role_name": "web"}},
		"jwt-ada (role ci)":        {"jwt-ada", map[string]string{"role": "ci"}},
		"cert-host (role web)":     {"cert-host", map[string]string{"cert_name": "web"}},
		"cert-web":                 {"cert-web", map[string]string{"cert_name": "web"}},
		"token-x":                  {"token-x", map[string]string{"role": "forged"}},
		"ci (role_name=a, role=b)": {"ci", map[string]string{"role_name": "a", "role": "b"}},
	} {
		if got := caller.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAuditSearch(t *testing.T) {
	const record = `{"type":"response","auth":{"display_name":"eve\u001b[2J"},"request":{"path":"kv/a","namespace":{"path":"team/"}}}`
	pages := map[string]string{
		"":  `"next":"1"`,
		"1": `"next":"2","skipped_lines":4,"records":[` + record + `]`,
		"2": `"missing_nodes":[{"message":"n2 is sealed"}]`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"data":{"searched_nodes":["n1"],%s}}`, pages[r.FormValue("cursor")])
	}))
	defer server.Close()
	term := newTerminal(t, serve(t, nil))
	for _, tc := range []struct {
		flag           string
		code           int
		stdout, stderr string
	}{
		{"-limit=1", 0, "-cursor=2", "4"},
		{"-limit=2", 3, "team/kv/a", "n2 is sealed"},
		{"-format=json", 3, "n2 is sealed", "n2 is sealed"},
		{"-cursor=2", 3, "No records", "n2 is sealed"},
		{"-limit=0", 1, "", "-limit"},
		{"-from=soon", 1, "", "-from"},
		{"-type=read", 1, "", "-type"},
	} {
		got := term.run("audit", "search", "-address="+server.URL, tc.flag)
		if got.code != tc.code || !strings.Contains(got.stdout, tc.stdout) || !strings.Contains(got.stderr, tc.stderr) || strings.Contains(got.stdout, "\x1b") {
			t.Errorf("%s: %+v", tc.flag, got)
		}
	}
}

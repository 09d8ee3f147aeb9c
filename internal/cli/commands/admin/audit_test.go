package admin

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

func TestAudit(t *testing.T) {
	server := clitest.Serve(t, map[string]clitest.Response{
		"PUT sys/audit/file":   clitest.NoContent,
		"PUT sys/audit/a/b":    {Status: 400, Body: `{"errors":["cannot enable audit device via API"]}`},
		"DELETE sys/audit/a/b": clitest.NoContent,
		"GET sys/audit": clitest.OK(`{"data":{"file/":{"type":"file","description":"","options":{"file_path":"/l","mode":"0600"},"local":false,"path":"file/"},
			"net/":{"type":"socket","description":"for the SIEM","options":{},"local":true,"path":"net/"}}}`),
	})
	term := clitest.NewTerminal(t, server)
	for _, tc := range []struct {
		args           []string
		code           int
		stdout, stderr string
	}{
		{[]string{"audit", "enable", "file", "file_path=/l", "mode=0640"}, 0, "Success! Enabled the file audit device at: file/\n", ""},
		{[]string{"audit", "enable", "-path=/a/b/", "-description=d", "-local", "socket"}, 2, "",
			"Error enabling audit device: Error making API request.\n\nURL: PUT " + server.URL + "/v1/sys/audit/a/b\nCode: 400. Errors:\n\n* cannot enable audit device via API\n"},
		{[]string{"audit", "enable", "file", "file_path"}, 1, "", "Failed to parse options: missing = in KV pair: \"file_path\"\n"},
		{[]string{"audit", "disable", "a/b"}, 0, "Success! No audit device is enabled any more at: a/b/\n", ""},
		{[]string{"audit", "list"}, 0, "Path     Type      Description\n----     ----      -----------\nfile/    file      n/a\nnet/     socket    for the SIEM\n", ""},
		{[]string{"audit", "list", "-detailed"}, 0, "Path     Type      Description     Replication    Options\n----     ----      -----------     -----------    -------\n" +
			"file/    file      n/a             replicated     file_path=/l mode=0600\nnet/     socket    for the SIEM    local          n/a\n", ""},
	} {
		if got := term.Run(tc.args...); got.Code != tc.code || got.Stdout != tc.stdout || got.Stderr != tc.stderr {
			t.Errorf("%q: exit %d\n%s\n%s", tc.args, got.Code, got.Stdout, got.Stderr)
		}
	}
	want := []string{
		`PUT sys/audit/file {"type":"file","description":"","options":{"file_path":"/l","mode":"0640"},"local":false}`,
		`PUT sys/audit/a/b {"type":"socket","description":"d","options":{},"local":true}`,
		"DELETE sys/audit/a/b", "GET sys/audit", "GET sys/audit",
	}
	if got := server.Lines(); !slices.Equal(got, want) {
		t.Errorf("asked %q", got)
	}
	none := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{"GET sys/audit": clitest.OK(`{"data":{}}`)}))
	if got := none.Run("audit", "list"); got.Code != 2 || got.Stdout != "No audit devices are enabled.\n" {
		t.Errorf("an empty list: exit %d, %q, %q", got.Code, got.Stdout, got.Stderr)
	}
	if got := none.Run("audit", "list", "-format=json"); got.Code != 0 || got.Stdout != "{}\n" {
		t.Errorf("an empty list in JSON: exit %d, %q, %q", got.Code, got.Stdout, got.Stderr)
	}
}

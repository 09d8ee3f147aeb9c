package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
)

func TestReportOnATerminal(t *testing.T) {
	response := func(status int, namespace, path, reason string) error {
		return &api.ResponseError{StatusCode: status, NamespacePath: namespace, URL: "/v1/" + path, Errors: []string{reason}}
	}
	twoReasons := response(403, "", "x", "2 errors occurred:\n\t* a\n\t* b\n\n")
	proxyPage := &api.ResponseError{StatusCode: 403, RawError: true, Errors: []string{"<html>"}}

	for _, tc := range []struct {
		err  error
		want string
	}{
		{fmt.Errorf("%w\n\nHint", twoReasons), "Error: a, b (HTTP 403)\nHint"},
		{&Error{Err: twoReasons, Advice: "Run:", Next: "vault status"}, "Error: a, b (HTTP 403)\nRun:\n    vault status"},
		{APIError("Reading", response(403, "team/", "x", "a\x1b")), `Reading: "a\x1b" (HTTP 403, namespace team/)`},
		{response(403, "", "x", "a\n\nmore"), "Error: a (HTTP 403)\nmore"},
		{response(400, "", "auth/userpass/login/a", "wrong"), "Error: wrong (HTTP 400)"},
		{response(400, "", "x", "a"), response(400, "", "x", "a").Error()},
		{&Error{Err: proxyPage, Advice: "Log in."}, proxyPage.Error() + "\n\nLog in."},
	} {
		var stderr strings.Builder
		Report(IO{Stderr: &stderr, ErrIsTerminal: true, LookupEnv: func(string) (string, bool) { return "1", true }}, tc.err)
		if got := stderr.String(); got != tc.want+"\n" {
			t.Errorf("got %q, want %q", got, tc.want)
		}
	}
}

package login

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/server"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// tlsDevServer is a real server with its own CA.
type tlsDevServer struct {
	url, ca, root string
	stop          func()
}

func startTLSDevServer(t *testing.T, address string) tlsDevServer {
	t.Setenv("VAULT_MAX_RETRIES", "0")
	dir := t.TempDir()
	s := tlsDevServer{url: "https://" + address, ca: filepath.Join(dir, "vault-ca.pem"), root: rand.Text()}
	args := []string{
		"-dev-tls", "-dev-no-store-token", "-dev-tls-cert-dir=" + dir, "-dev-listen-address=" + address, "-dev-root-token-id=" + s.root,
	}

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { server.Main(ctx, args, io.Discard, io.Discard) })
	s.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(s.stop)

	admin := s.admin(t)
	poll.Until(t, "the server is ready", func() bool { return admin.Run("read", "secret/config").Code == 0 })
	return s
}

func (s tlsDevServer) admin(t *testing.T) clitest.Laptop {
	return clitest.NewLaptop(t).With("VAULT_ADDR="+s.url, "VAULT_CACERT="+s.ca, "VAULT_TOKEN="+s.root)
}

func TestContextTokensReachOnlyTheirIssuer(t *testing.T) {
	dev, prod, other := clitest.ServeLookups(t), clitest.ServeLookups(t), clitest.ServeLookups(t)
	l := clitest.NewLaptop(t)
	l.WriteFile(".vault-token", "unknown")
	l.Expect(0, "context add -namespace=team -address="+dev.URL+" dev")
	l.Expect(0, "context add -address="+prod.URL+" prod")
	l.ExpectToken("", "")
	l.Expect(0, "login of-dev")
	l.Expect(0, "login -context=prod of-prod")

	pair := "VAULT_TOKEN=exported VAULT_NAMESPACE=else VAULT_ADDR=" + other.URL
	for _, tc := range []struct {
		variables, flags string
		server           *clitest.FakeServer // nil if the command is refused
		token, namespace string
	}{
		{"", "", dev, "of-dev", "team"},
		{"", "-ns=x", dev, "of-dev", "x"},
		{"VAULT_NAMESPACE=", "", dev, "of-dev", ""},
		{"VAULT_TOKEN=exported", "", dev, "exported", "team"},
		{"VAULT_CONTEXT=prod", "", prod, "of-prod", ""},
		{"VAULT_CONTEXT=prod", "-context=dev", dev, "of-dev", "team"},
		{"VAULT_ADDR=" + dev.URL + "/", "", dev, "of-dev", "team"},
		{"VAULT_ADDR=" + other.URL, "", other, "unknown", ""},
		{"VAULT_ADDR=" + prod.URL, "", prod, "", ""},
		{"VAULT_CONTEXT=dev", "-address=" + other.URL, other, "unknown", ""},
		{"", "-agent-address=" + other.URL, other, "unknown", ""},
		{pair, "", other, "exported", "else"},
		{pair, "-context=dev", dev, "of-dev", "team"},
		{pair + " VAULT_CONTEXT=dev", "", nil, "", ""},
		{"", "-context=dev -address=" + other.URL, nil, "", ""},
		{"", "-context=", nil, "", ""},
		{"", "-context=typo", nil, "", ""},
		{"VAULT_TOKEN=of-dev", "-context=prod", nil, "", ""},
	} {
		shell := l.With(strings.Fields(tc.variables)...)
		if tc.server == nil {
			shell.Expect(1, "whoami "+tc.flags, "context")
			continue
		}

		shell.Expect(0, "whoami "+tc.flags, tc.server.URL)
		if h := tc.server.Last().Header; h.Get("X-Vault-Token") != tc.token || h.Get("X-Vault-Namespace") != tc.namespace {
			t.Errorf("%s %s: sent %v", tc.variables, tc.flags, h)
		}
	}

	t.Setenv("VAULT_HEADERS", `{"Cookie":"of-other"}`)
	l.With("VAULT_ADDR="+other.URL, "VAULT_MFA=of-other").Expect(0, "whoami -context=dev")
	if h := dev.Last().Header; strings.Contains(fmt.Sprint(h), "of-other") {
		t.Errorf("sent %v", h)
	}

	l.With("COMP_LINE=vault context use p").Expect(0, "", "prod")
	l.With("COMP_LINE=vault list -context prod a/").Expect(0, "")
	if got := prod.Last().Line; !strings.Contains(got, "list=true") {
		t.Errorf("completion did not ask prod, whose last request is %s", got)
	}

	for _, late := range []string{"-context=prod", "-context=typo", "-context=none", "--context prod"} {
		l.Expect(1, "write a b=c "+late, "-context before the first argument")
	}
	l.Expect(0, "read -output-curl-string a", "print token -context=dev)")
	l.Expect(0, "read -output-curl-string -address="+other.URL+" a", "print token -context=none)")
	l.Expect(1, "agent generate-config -type=env-template -path=a", ".vault-token")
	l.With(strings.Fields(pair)...).Expect(0, "context use prod", "unset VAULT_ADDR VAULT_NAMESPACE VAULT_TOKEN")
	l.Expect(1, "context delete dev", "logout")
	l.Expect(0, "context delete -force prod", "not revoked", "no current")
	l.Expect(0, "context use dev")
	l.Expect(0, "context use none")
	l.ExpectToken("", "unknown")
}

func TestContextsOnOnePort(t *testing.T) {
	address := freeport.Addr(t)
	first := startTLSDevServer(t, address)
	l := clitest.NewLaptop(t)
	add := "context add -address=" + first.url
	l.Expect(0, add+" -ca-cert="+first.ca+" a")
	l.Expect(0, "login "+first.root)
	l.Expect(0, add+" -force -namespace=team -ca-cert="+first.ca+" a")
	l.ExpectToken("-ca-cert="+first.ca, first.root)
	l.Expect(0, "read -output-curl-string a", "--cacert")
	first.stop()

	second := startTLSDevServer(t, address)
	l.Expect(2, "whoami", `does not match context "a"`)
	for _, override := range []string{"-tls-skip-verify", "-ca-cert=" + second.ca, "-ca-path=.", "-tls-server-name=localhost"} {
		l.ExpectToken(override, "")
		l.Expect(1, "login "+override+" "+second.root, "could not be saved")
	}
	l.With("VAULT_CACERT_BYTES=other").ExpectToken("", "")
	l.Expect(0, "status -ns= -ca-cert="+second.ca)
	l.Expect(1, "logout -tls-skip-verify", "Nothing was revoked")

	t.Setenv("VAULT_SKIP_VERIFY", "true") // the client library reads this itself
	l.Expect(2, "whoami -tls-skip-verify=false", `does not match context "a"`)

	l.Expect(1, add+" -ca-cert="+second.ca+" a", "-force")
	l.Expect(0, add+" -force -ca-cert="+second.ca+" a", "discarded")
	l.ExpectToken("", "")
}

func TestContextRefusesRedirects(t *testing.T) {
	other := clitest.ServeLookups(t)
	front := httptest.NewServer(http.RedirectHandler(other.URL+"/v1/a", http.StatusTemporaryRedirect))
	defer front.Close()

	l := clitest.NewLaptop(t)
	l.Expect(0, "context add -address="+front.URL+" a")
	for _, line := range []string{"read a", "write a b=c", "login token"} {
		l.Expect(2, line, "refused a redirect")
	}
	l.Expect(2, "events subscribe a")

	if got := other.Lines(); len(got) > 0 {
		t.Errorf("the other server got %v", got)
	}
}

func TestContextChangesDuringLogin(t *testing.T) {
	l := clitest.NewLaptop(t)
	meanwhile := make(chan string, 1)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		l.Expect(0, <-meanwhile)
		fmt.Fprint(w, `{"data":{"ttl":1}}`)
	}))
	defer slow.Close()
	l.Expect(0, "context add -address="+slow.URL+" a")
	l.Expect(0, "context add -address="+slow.URL+"/b b")

	meanwhile <- "context use b"
	l.Expect(0, "login of-a")
	l.ExpectToken("", "")
	l.ExpectToken("-context=a", "of-a")

	meanwhile <- "context add -force -address=" + slow.URL + "/c b"
	l.Expect(1, "login of-b", "changed or deleted")
	l.ExpectToken("", "")
}

func TestContextBypassesTokenHelper(t *testing.T) {
	l := clitest.NewLaptop(t)
	helper := l.WriteFile("helper", "#!/bin/sh\necho $1 >>\"$0.log\"\necho of-helper\n")
	l.WriteFile(".vault", fmt.Sprintf("token_helper = %q", helper))

	l.Expect(0, "context add -address="+clitest.ServeLookups(t).URL+" a", "token helper")
	l.Expect(0, "login of-a", "token helper")
	l.ExpectToken("", "of-a")
	l.Expect(0, "logout -forget -context=none")

	if calls, _ := os.ReadFile(helper + ".log"); string(calls) != "get\nerase\n" {
		t.Errorf("the helper's calls: %q", calls)
	}
}

func TestContextFlagReachesChildProcesses(t *testing.T) {
	t.Setenv(cli.EnvContext, "a")
	t.Setenv("HOME", t.TempDir())
	sys := cli.ProcessIO()
	sys.Stdout = io.Discard

	cli.Run(t.Context(), []string{"vault", "print", "token", "-context=none"}, sys, clitest.NewTable(cli.Build{}), nil)
	if got := os.Getenv(cli.EnvContext); got != cli.NoContext {
		t.Errorf("a child would use %q", got)
	}
}

func TestContextAddRefusesBadInput(t *testing.T) {
	l := clitest.NewLaptop(t)
	for args, cause := range map[string]string{
		"a":                                         "-address",
		"-address=host:8200 a":                      "URL",
		"-address=https://user:password@host a":     "URL",
		"-address=https://host none":                "reserved",
		"-address=https://host a;b":                 "name",
		"-address=https://host -ns=\x1b a":          "control",
		"-address=https://host -ca-cert= a":         "CA",
		"-address=https://host -tls-skip-verify a":  "-tls-skip-verify",
		"-address=http://host -tls-server-name=b a": "https://",
	} {
		l.Expect(1, "context add "+args, cause)
	}
	l.Expect(0, "context list -format=json", "[]")
}

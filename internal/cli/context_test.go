package cli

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

	"github.com/strongroom/strongroom/internal/server"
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
	poll.Until(t, "the server is ready", func() bool { return admin.run("read", "secret/config").code == 0 })
	return s
}

func (s tlsDevServer) admin(t *testing.T) laptop {
	return newLaptop(t).with("VAULT_ADDR="+s.url, "VAULT_CACERT="+s.ca, "VAULT_TOKEN="+s.root)
}

func TestContextTokensReachOnlyTheirIssuer(t *testing.T) {
	dev, prod, other := serveLookups(t), serveLookups(t), serveLookups(t)
	l := newLaptop(t)
	l.writeFile(".vault-token", "unknown")
	l.expect(0, "context add -namespace=team -address="+dev.url+" dev")
	l.expect(0, "context add -address="+prod.url+" prod")
	l.expectToken("", "")
	l.expect(0, "login of-dev")
	l.expect(0, "login -context=prod of-prod")

	pair := "VAULT_TOKEN=exported VAULT_NAMESPACE=else VAULT_ADDR=" + other.url
	for _, tc := range []struct {
		variables, flags string
		server           *fakeServer // nil if the command is refused
		token, namespace string
	}{
		{"", "", dev, "of-dev", "team"},
		{"", "-ns=x", dev, "of-dev", "x"},
		{"VAULT_NAMESPACE=", "", dev, "of-dev", ""},
		{"VAULT_TOKEN=exported", "", dev, "exported", "team"},
		{"VAULT_CONTEXT=prod", "", prod, "of-prod", ""},
		{"VAULT_CONTEXT=prod", "-context=dev", dev, "of-dev", "team"},
		{"VAULT_ADDR=" + dev.url + "/", "", dev, "of-dev", "team"},
		{"VAULT_ADDR=" + other.url, "", other, "unknown", ""},
		{"VAULT_ADDR=" + prod.url, "", prod, "", ""},
		{"VAULT_CONTEXT=dev", "-address=" + other.url, other, "unknown", ""},
		{"", "-agent-address=" + other.url, other, "unknown", ""},
		{pair, "", other, "exported", "else"},
		{pair, "-context=dev", dev, "of-dev", "team"},
		{pair + " VAULT_CONTEXT=dev", "", nil, "", ""},
		{"", "-context=dev -address=" + other.url, nil, "", ""},
		{"", "-context=", nil, "", ""},
		{"", "-context=typo", nil, "", ""},
		{"VAULT_TOKEN=of-dev", "-context=prod", nil, "", ""},
	} {
		shell := l.with(strings.Fields(tc.variables)...)
		if tc.server == nil {
			shell.expect(1, "whoami "+tc.flags, "context")
			continue
		}

		shell.expect(0, "whoami "+tc.flags, tc.server.url)
		if h := tc.server.last().header; h.Get("X-Vault-Token") != tc.token || h.Get("X-Vault-Namespace") != tc.namespace {
			t.Errorf("%s %s: sent %v", tc.variables, tc.flags, h)
		}
	}

	t.Setenv("VAULT_HEADERS", `{"Cookie":"of-other"}`)
	l.with("VAULT_ADDR="+other.url, "VAULT_MFA=of-other").expect(0, "whoami -context=dev")
	if h := dev.last().header; strings.Contains(fmt.Sprint(h), "of-other") {
		t.Errorf("sent %v", h)
	}

	l.with("COMP_LINE=vault context use p").expect(0, "", "prod")
	l.with("COMP_LINE=vault list -context prod a/").expect(0, "")
	if got := prod.last().line; !strings.Contains(got, "list=true") {
		t.Errorf("completion did not ask prod, whose last request is %s", got)
	}

	for _, late := range []string{"-context=prod", "-context=typo", "-context=none", "--context prod"} {
		l.expect(1, "write a b=c "+late, "-context before the first argument")
	}
	l.expect(0, "read -output-curl-string a", "print token -context=dev)")
	l.expect(0, "read -output-curl-string -address="+other.url+" a", "print token -context=none)")
	l.expect(1, "agent generate-config -type=env-template -path=a", ".vault-token")
	l.with(strings.Fields(pair)...).expect(0, "context use prod", "unset VAULT_ADDR VAULT_NAMESPACE VAULT_TOKEN")
	l.expect(1, "context delete dev", "logout")
	l.expect(0, "context delete -force prod", "not revoked", "no current")
	l.expect(0, "context use dev")
	l.expect(0, "context use none")
	l.expectToken("", "unknown")
}

func TestContextsOnOnePort(t *testing.T) {
	address := freeport.Addr(t)
	first := startTLSDevServer(t, address)
	l := newLaptop(t)
	add := "context add -address=" + first.url
	l.expect(0, add+" -ca-cert="+first.ca+" a")
	l.expect(0, "login "+first.root)
	l.expect(0, add+" -force -namespace=team -ca-cert="+first.ca+" a")
	l.expectToken("-ca-cert="+first.ca, first.root)
	l.expect(0, "read -output-curl-string a", "--cacert")
	first.stop()

	second := startTLSDevServer(t, address)
	l.expect(2, "whoami", `does not match context "a"`)
	for _, override := range []string{"-tls-skip-verify", "-ca-cert=" + second.ca, "-ca-path=.", "-tls-server-name=localhost"} {
		l.expectToken(override, "")
		l.expect(1, "login "+override+" "+second.root, "could not be saved")
	}
	l.with("VAULT_CACERT_BYTES=other").expectToken("", "")
	l.expect(0, "status -ns= -ca-cert="+second.ca)
	l.expect(1, "logout -tls-skip-verify", "Nothing was revoked")

	t.Setenv("VAULT_SKIP_VERIFY", "true") // the client library reads this itself
	l.expect(2, "whoami -tls-skip-verify=false", `does not match context "a"`)

	l.expect(1, add+" -ca-cert="+second.ca+" a", "-force")
	l.expect(0, add+" -force -ca-cert="+second.ca+" a", "discarded")
	l.expectToken("", "")
}

func TestContextRefusesRedirects(t *testing.T) {
	other := serveLookups(t)
	front := httptest.NewServer(http.RedirectHandler(other.url+"/v1/a", http.StatusTemporaryRedirect))
	defer front.Close()

	l := newLaptop(t)
	l.expect(0, "context add -address="+front.URL+" a")
	for _, line := range []string{"read a", "write a b=c", "login token"} {
		l.expect(2, line, "refused a redirect")
	}
	l.expect(2, "events subscribe a")

	if got := other.lines(); len(got) > 0 {
		t.Errorf("the other server got %v", got)
	}
}

func TestContextChangesDuringLogin(t *testing.T) {
	l := newLaptop(t)
	meanwhile := make(chan string, 1)
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		l.expect(0, <-meanwhile)
		fmt.Fprint(w, `{"data":{"ttl":1}}`)
	}))
	defer slow.Close()
	l.expect(0, "context add -address="+slow.URL+" a")
	l.expect(0, "context add -address="+slow.URL+"/b b")

	meanwhile <- "context use b"
	l.expect(0, "login of-a")
	l.expectToken("", "")
	l.expectToken("-context=a", "of-a")

	meanwhile <- "context add -force -address=" + slow.URL + "/c b"
	l.expect(1, "login of-b", "changed or deleted")
	l.expectToken("", "")
}

func TestContextBypassesTokenHelper(t *testing.T) {
	l := newLaptop(t)
	helper := l.writeFile("helper", "#!/bin/sh\necho $1 >>\"$0.log\"\necho of-helper\n")
	l.writeFile(".vault", fmt.Sprintf("token_helper = %q", helper))

	l.expect(0, "context add -address="+serveLookups(t).url+" a", "token helper")
	l.expect(0, "login of-a", "token helper")
	l.expectToken("", "of-a")
	l.expect(0, "logout -forget -context=none")

	if calls, _ := os.ReadFile(helper + ".log"); string(calls) != "get\nerase\n" {
		t.Errorf("the helper's calls: %q", calls)
	}
}

func TestContextFlagReachesChildProcesses(t *testing.T) {
	t.Setenv(envContext, "a")
	t.Setenv("HOME", t.TempDir())
	sys := ProcessIO()
	sys.Stdout = io.Discard

	Run(t.Context(), []string{"vault", "print", "token", "-context=none"}, sys, Commands(Build{}), nil)
	if got := os.Getenv(envContext); got != noContext {
		t.Errorf("a child would use %q", got)
	}
}

func TestContextAddRefusesBadInput(t *testing.T) {
	l := newLaptop(t)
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
		l.expect(1, "context add "+args, cause)
	}
	l.expect(0, "context list -format=json", "[]")
}

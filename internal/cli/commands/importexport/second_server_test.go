package importexport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/client/trust"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

// tlsRecorder is a FakeServer behind TLS. It records the name and the client certificate of a connection as headers.
type tlsRecorder struct {
	*clitest.FakeServer
	ca, key string // files; ca is also usable as a client certificate
}

func serveTLS(t *testing.T) tlsRecorder {
	f := &clitest.FakeServer{T: t, Responses: map[string]clitest.Response{"GET auth/token/lookup-self": clitest.OK(`{"data":{"ttl":1}}`)}}
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Tls", fmt.Sprintf("name=%s certificates=%d", r.TLS.ServerName, len(r.TLS.PeerCertificates)))
		f.ServeHTTP(w, r)
	}))
	s.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	f.URL = s.URL

	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	files := clitest.NewLaptop(t)
	return tlsRecorder{
		FakeServer: f,
		ca:         files.WriteFile("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))),
		key:        files.WriteFile("key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))),
	}
}

// firstServerVariables has a value for each variable that must not reach a second server.
func firstServerVariables(first, proxy string, files tlsRecorder) map[string]string {
	ca, _ := os.ReadFile(files.ca)
	return map[string]string{
		"VAULT_ADDR":            first,
		"VAULT_AGENT_ADDR":      first,
		"VAULT_CACERT":          files.ca,
		"VAULT_CACERT_BYTES":    string(ca),
		"VAULT_CAPATH":          files.ca,
		"VAULT_CLIENT_CERT":     files.ca,
		"VAULT_CLIENT_KEY":      files.key,
		"VAULT_HEADERS":         `{"Cookie":"of-first"}`,
		"VAULT_HTTP_PROXY":      proxy,
		"VAULT_MFA":             "of-first",
		"VAULT_NAMESPACE":       "of-first",
		"VAULT_PROXY_ADDR":      proxy,
		"VAULT_SKIP_VERIFY":     "true",
		"VAULT_SRV_LOOKUP":      "true",
		"VAULT_TLS_SERVER_NAME": "example.com",
		"VAULT_TOKEN":           "of-first",
	}
}

func TestEveryLibraryVariableIsClassified(t *testing.T) {
	known := slices.Concat(
		slices.Collect(maps.Keys(firstServerVariables("", "", tlsRecorder{}))),
		// These describe the command, not a server.
		[]string{"VAULT_CLIENT_TIMEOUT", "VAULT_DISABLE_REDIRECTS", "VAULT_MAX_RETRIES", "VAULT_RATE_LIMIT", "VAULT_WRAP_TTL"},
		// No client reads these.
		[]string{"VAULT_PLUGIN_AUTOMTLS_ENABLED", "VAULT_PLUGIN_METADATA_MODE", "VAULT_UNWRAP_TOKEN"},
		[]string{"VAULT_ALLOW_PENDING_REMOVAL_DUPLICATE_HCL_ATTRIBUTES"},
	)

	dir, err := exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/hashicorp/vault/api").Output()
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "*.go"))
	files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })

	var found []string
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`"(VAULT_[A-Z0-9_]+)"`).FindAllStringSubmatch(string(source), -1) {
			found = append(found, match[1])
		}
	}

	if !slices.Contains(found, api.EnvVaultToken) {
		t.Fatalf("the library's variables were not found in %s", dir)
	}
	for _, name := range found {
		if !slices.Contains(known, name) {
			t.Errorf("the client library has the new variable %s: add it to firstServerVariables, or say why it is harmless", name)
		}
	}
}

func TestSecondServerGetsOnlyItsOwnSettings(t *testing.T) {
	first, proxy, second := clitest.ServeLookups(t), clitest.ServeLookups(t), serveTLS(t)
	variables := firstServerVariables(first.URL, proxy.URL, second)
	l := clitest.NewLaptop(t).Export(t, map[string]string{"VAULT_MAX_RETRIES": "0"})
	l.Expect(0, "context add -address="+second.URL+" untrusted")
	l.Expect(0, "context add -address="+second.URL+" -ca-cert="+second.ca+" second")
	l.Expect(0, "login -context=second of-second")
	l = l.With("VAULT_ADDR="+first.URL, "VAULT_FROM_TOKEN=of-second")

	for name, line := range map[string]string{
		"context": "whoami -context=second",
		"events":  "events subscribe -context=second kv*",
		"export":  "operator export -context=second -unencrypted " + filepath.Join(t.TempDir(), "all.json"),
		"run":     "run -context=second -env=A=secret/a#b true",
		"import":  "operator import -once -from=" + second.URL + " -from-ca-cert=" + second.ca,
	} {
		t.Run(name, func(t *testing.T) {
			requests := func(shell clitest.Laptop) string {
				second.TakeRequests()
				shell.Run(strings.Fields(line)...)
				return regexp.MustCompile(`Sec-Websocket-Key:\S+`).ReplaceAllString(strings.Join(second.TakeRequests(), "\n"), "")
			}

			want := requests(l)
			if !strings.Contains(want, "of-second") {
				t.Fatalf("the second server did not get its token: %s", want)
			}
			if got := requests(l.Export(t, variables)); got != want {
				t.Errorf("with the first server's variables, the second got\n%s\ninstead of\n%s", got, want)
			}
			if got := fmt.Sprint(first.TakeRequests(), proxy.TakeRequests()); strings.Contains(got, "of-second") {
				t.Errorf("the first server or its proxy got %s", got)
			}
		})
	}

	shell := l.Export(t, variables)
	shell.Expect(2, "whoami -context=untrusted", "failed to verify certificate")
	shell.Expect(2, "operator import -once -from="+second.URL, "failed to verify certificate", "-from-ca-cert or VAULT_FROM_CACERT")
	shell.Expect(0, "context use second", "VAULT_CLIENT_CERT", "VAULT_HEADERS", "VAULT_HTTP_PROXY", "VAULT_PROXY_ADDR")
	if trust.IsolatedConfig().SRVLookup {
		t.Error("VAULT_SRV_LOOKUP applies to a second server")
	}

	shell.Expect(0, "whoami -context=second -ns=own -mfa=own -client-cert="+second.ca+" -client-key="+second.key)
	h := second.Last().Header
	if got := fmt.Sprint(h["X-Vault-Namespace"], h["X-Vault-Mfa"], h["Tls"]); got != "[own] [own] [name= certificates=1]" {
		t.Errorf("the flags sent %s", got)
	}
}

func TestOldServerHasItsOwnVariables(t *testing.T) {
	old, to, proxy := serveTLS(t), clitest.ServeLookups(t), clitest.ServeLookups(t)
	l := clitest.NewLaptop(t).Export(t, map[string]string{"VAULT_MAX_RETRIES": "0", "VAULT_FROM_TOKEN": "of-old"})
	l.Expect(0, "context add -address="+to.URL+" new")

	for _, prefix := range []string{"VAULT_FROM_", "VAULT_"} {
		t.Run(prefix, func(t *testing.T) {
			shell := l.Export(t, map[string]string{
				prefix + "ADDR":            old.URL,
				prefix + "CACERT":          old.ca,
				prefix + "CLIENT_CERT":     old.ca,
				prefix + "CLIENT_KEY":      old.key,
				prefix + "HEADERS":         `{"Cookie":"of-old"}`,
				prefix + "TLS_SERVER_NAME": "example.com",
			})
			shell.Run("operator", "import", "-once", "-context=new", "-from="+old.URL)

			got := fmt.Sprint(old.TakeRequests())
			if !strings.Contains(got, "Cookie:[of-old]") || !strings.Contains(got, "name=example.com certificates=1") {
				t.Errorf("the old server got %s", got)
			}
			if got := fmt.Sprint(to.TakeRequests()); strings.Contains(got, "of-old") {
				t.Errorf("the new server got %s", got)
			}
		})
	}

	line := "operator import -once -from=" + clitest.ServeLookups(t).URL
	l.With("VAULT_FROM_PROXY_ADDR=" + proxy.URL).Run(strings.Fields(line)...)
	if got := fmt.Sprint(proxy.TakeRequests()); !strings.Contains(got, "of-old") {
		t.Errorf("the old server's proxy got %s", got)
	}

	l.With("VAULT_FROM_PROXY_ADDR=proxy:3128").Expect(1, line, "VAULT_FROM_PROXY_ADDR")
	l.With("VAULT_FROM_HEADERS=a=b").Expect(1, line, "VAULT_FROM_HEADERS")
	l.With(`VAULT_FROM_HEADERS={"x-vault-token":"a"}`).Expect(1, line, "reserved")
}

func TestNewServerGetsNoSettingOfTheOld(t *testing.T) {
	old, proxy, to := clitest.ServeLookups(t), clitest.ServeLookups(t), serveTLS(t)
	for _, server := range []*clitest.FakeServer{old, proxy} { // the proxy stands in for the old server
		server.Responses["GET sys/mounts"] = clitest.OK(`{"data":{"kv/":{"type":"kv","config":{}}}}`)
	}

	variables := firstServerVariables(old.URL, proxy.URL, to)
	delete(variables, "VAULT_AGENT_ADDR")
	delete(variables, "VAULT_SRV_LOOKUP")
	maps.Copy(variables, map[string]string{
		"VAULT_FROM_TOKEN": "of-first", "VAULT_MAX_RETRIES": "0", "VAULT_NAMESPACE": "team", "VAULT_TOKEN": "of-new",
	})
	l := clitest.NewLaptop(t).Export(t, variables)
	line := "operator import -once -address=" + to.URL + " -from=" + old.URL

	if got := l.Run(strings.Fields(line)...); !strings.Contains(got.Stderr, "does not use VAULT_CLIENT_CERT") {
		t.Errorf("no warning: %+v", got)
	}
	got := fmt.Sprint(to.TakeRequests())
	for _, want := range []string{"X-Vault-Token:[of-new]", "X-Vault-Namespace:[team", "name= certificates=0"} {
		if !strings.Contains(got, want) || strings.Contains(got, "of-first") {
			t.Errorf("the new server got %s, want %s and nothing of the old one", got, want)
		}
	}
	if got := fmt.Sprint(proxy.TakeRequests()); !strings.Contains(got, "Cookie:[of-first]") || strings.Contains(got, "CONNECT") {
		t.Errorf("the old server's proxy got %s", got)
	}
}

func TestImportAdvisesOnTheServerThatFailed(t *testing.T) {
	old, to, denying := serveTLS(t), clitest.ServeLookups(t), clitest.ServeLookups(t)
	old.Responses["GET sys/mounts"] = clitest.OK(`{"data":{"kv/":{"type":"kv","config":{}}}}`)
	denying.Responses["GET auth/token/lookup-self"] = clitest.Response{Status: 403, Body: `{"errors":["permission denied"]}`}
	closed := "http://" + freeport.Addr(t)
	trusted := "-from=" + old.URL + " -from-ca-cert=" + old.ca

	l := clitest.NewLaptop(t).Export(t, map[string]string{"VAULT_MAX_RETRIES": "0"}).With(
		"VAULT_ADDR="+to.URL, "VAULT_TOKEN=of-new", "VAULT_FROM_TOKEN=of-old", "VAULT_CACERT="+old.ca, `VAULT_HEADERS={"A":"b"}`)
	for flags, want := range map[string]struct {
		text     string
		warnings int
	}{
		"-from=" + old.URL:              {"with -from-ca-cert or VAULT_FROM_CACERT.", 0},
		"-from=" + closed:               {"its address with -from.", 0},
		"-from=127.0.0.1:1":             {"the value of -from.", 0},
		"-from=" + denying.URL:          {"set VAULT_FROM_HEADERS", 1},
		trusted + " -address=" + closed: {"connection refused", 0},
	} {
		got := l.Run(strings.Fields("operator import -once " + flags)...)
		if !strings.Contains(got.Stderr+got.Stdout, want.text) || strings.Count(got.Stderr, "WARNING") != want.warnings {
			t.Errorf("%s: want %+v in %+v", flags, want, got)
		}
	}

	args := strings.Fields("operator import -once " + trusted)
	got := l.With("VAULT_HTTP_PROXY="+to.URL, "VAULT_PROXY_ADDR="+to.URL).Run(args...)
	if !strings.HasPrefix(got.Stderr, "WARNING! VAULT_PROXY_ADDR does not apply") || strings.Count(got.Stderr, "WARNING") != 1 {
		t.Errorf("want one warning about the proxy: %+v", got)
	}
}

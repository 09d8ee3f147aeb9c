package agent_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
)

// startTLSListener starts an agent that needs no server, and returns the URL of its metrics.
func startTLSListener(t *testing.T, settings string) string {
	t.Helper()
	dir := t.TempDir()
	if err := cluster.WriteCertificate(dir, "agent"); err != nil {
		t.Fatal(err)
	}

	address := freeport.Addr(t)
	config := filepath.Join(dir, "agent.hcl")
	writeFile(t, config, fmt.Sprintf(`api_proxy {}
listener "tcp" { address = %q tls_cert_file = %q tls_key_file = %q %s }`,
		address, filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"), settings))

	start(t, "-config="+config).awaitLog(t, "listening")
	return "https://" + address + "/agent/v1/metrics"
}

func fetchContentType(t *testing.T, url, accept string, keyExchange tls.CurveID) (string, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Accept", accept)

	transport := &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{keyExchange}},
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	resp.Body.Close()
	return resp.Header.Get("Content-Type"), nil
}

func TestListenerAllowsOnlyItsKeyExchanges(t *testing.T) {
	url := startTLSListener(t, `tls_key_exchange_preferences = ["X25519MLKEM768"]`)
	for keyExchange, want := range map[tls.CurveID]bool{tls.X25519MLKEM768: true, tls.X25519: false} {
		if _, err := fetchContentType(t, url, "*/*", keyExchange); (err == nil) != want {
			t.Errorf("%s: got %v, want success=%t", keyExchange, err, want)
		}
	}
}

func TestMetricsFollowAccept(t *testing.T) {
	url := startTLSListener(t, "")
	for accept, want := range map[string]string{
		"*/*":                                "application/json",
		"text/plain;version=0.0.4,*/*;q=0.1": "text/plain; version=0.0.4",
	} {
		got, err := fetchContentType(t, url, accept, tls.X25519)
		if err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, %v", accept, got, err)
		}
	}
}

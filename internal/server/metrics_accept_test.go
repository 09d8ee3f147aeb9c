package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/freeport"
)

// fetchHeaders sends one GET, and returns the response without its body.
func fetchHeaders(t *testing.T, url string, header http.Header) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header = header

	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	return resp
}

func TestMetricsFollowAccept(t *testing.T) {
	private := freeport.Addr(t)
	public := freeport.Addr(t)
	s := startConfigured(t, fmt.Sprintf(`storage "inmem" {}
listener "tcp" { address = %q tls_disable = true }
listener "tcp" { address = %q tls_disable = true telemetry { unauthenticated_metrics_access = true } }`, private, public))
	_, root := initAndUnseal(t, s)

	const text, json = "text/plain", "application/json"
	cases := []struct{ query, accept, want string }{
		{"", "*/*", json},
		{"", ";;q=,/", json},
		{"", "text/plain", json},
		{"", "application/json, text/plain, */*", json},
		{"", "application/json, application/openmetrics-text;q=0.5", json},
		{"", "application/openmetrics-text;q=0", json},
		{"", "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2", text},
		{"", "application/vnd.google.protobuf;encoding=delimited;q=0.7, text/plain; version=0.0.4;q=0.3", text},
		{"", "Prometheus/Telemetry", text},
		{"?format=prometheus", json, text},
	}
	for address, token := range map[string]string{private: root, public: ""} {
		for _, c := range cases {
			resp := fetchHeaders(t, "http://"+address+"/v1/sys/metrics"+c.query, http.Header{"Accept": {c.accept}, "X-Vault-Token": {token}})
			got := resp.Header.Get("Content-Type")
			if resp.StatusCode != http.StatusOK || !strings.HasPrefix(got, c.want) {
				t.Errorf("%+v, public=%t: got %d %s", c, address == public, resp.StatusCode, got)
			}
		}
	}
}

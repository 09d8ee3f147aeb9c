package httplog

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestOnlyPanicsAreErrors(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		lines := make(lineWriter, 10)
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("a secret") }))
		server.Config.ErrorLog = New(hclog.New(&hclog.LoggerOptions{Output: lines, Level: hclog.Debug, DisableTime: true}))
		server.EnableHTTP2 = http2
		server.StartTLS()
		t.Cleanup(server.Close)
		expect := func(client *http.Client, prefixes ...string) {
			t.Helper()
			if resp, err := client.Get(server.URL); err == nil {
				resp.Body.Close()
				t.Fatal("the request succeeded")
			}
			for _, prefix := range prefixes {
				if line := <-lines; !strings.HasPrefix(line, prefix) {
					t.Fatalf("HTTP/2 %t: logged %q, want %q", http2, line, prefix)
				}
			}
		}
		expect(http.DefaultClient, "[DEBUG] http: TLS handshake error")
		expect(server.Client(), "[ERROR] http: panic serving a request; set the log level to debug to see the stack\n", "[DEBUG] http")
	}
}

// lineWriter passes each write to a channel.
type lineWriter chan string

func (w lineWriter) Write(p []byte) (int, error) {
	w <- string(p)
	return len(p), nil
}

package httpapi_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// keepsConnection reports whether a stock client can reuse its connection after a request.
func keepsConnection(t *testing.T, server *httptest.Server, method, path string) (reused bool) {
	t.Helper()
	server.Client().CloseIdleConnections()
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }})
	send := func(method, path string) {
		request, err := http.NewRequestWithContext(ctx, method, server.URL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if _, err := io.Copy(io.Discard, response.Body); err != nil {
			t.Fatal(err)
		}
	}
	send(method, path)
	send("GET", "/v1/sys/init")
	return reused
}

// Behind a Service, a client only leaves a sealed pod if its connection ends.
func TestSealedNodeClosesConnections(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1)[0]
	h2 := httptest.NewUnstartedServer(p.serve.Load())
	h2.EnableHTTP2 = true
	h2.StartTLS()
	t.Cleanup(h2.Close)
	check := func(state string, want bool, requests ...string) {
		t.Helper()
		for protocol, server := range map[string]*httptest.Server{"HTTP/1.1": p.api, "HTTP/2": h2} {
			for _, request := range requests {
				method, path, _ := strings.Cut(request, " ")
				if got := keepsConnection(t, server, method, path); got != want {
					t.Errorf("%s, %s, %s: connection kept = %v, want %v", state, protocol, request, got, want)
				}
			}
		}
	}
	ordinary := []string{
		"GET /v1/secret/data/app", "PUT /v1/auth/kubernetes/login", "GET /v1/sys/seal-status", "GET /v1/sys/health", "GET /v1/sys/leader",
		"GET /v1/sys/events/subscribe/kv*", "GET /v1/sys/storage/raft/snapshot",
	}
	setup := []string{"GET /v1/sys/init", "PUT /v1/sys/unseal", "GET /ui/"}
	check("not initialized", false, ordinary...)
	check("not initialized", true, setup...)
	shares, root := p.initialize()
	p.unseal(shares)
	check("unsealed", true, ordinary...)
	p.want(204, "", "PUT", "sys/seal", root, "")
	poll.Until(t, "sealed", func() bool { return sealed(p) })
	check("sealed", false, ordinary...)
	check("sealed", true, setup...)
	poll, w := httptest.NewRequest("GET", "/v1/sys/seal-status", nil), httptest.NewRecorder()
	poll.Header.Set("User-Agent", "Mozilla/5.0")
	if p.serve.Load().ServeHTTP(w, poll); w.Header().Get("Connection") != "" {
		t.Error("the web UI's poll closes the connection, so its key shares reach different nodes")
	}
}

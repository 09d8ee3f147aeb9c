package apiproxy

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// The proxy retries a request only if the node certainly did not serve that request.
func TestPatient(t *testing.T) {
	for _, test := range []struct {
		name   string
		first  http.HandlerFunc
		status int // final status; 0 means an error
		sent   int32
	}{
		{"a sealed node", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, 200, 2},
		{"a partly served request", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Strongroom-No-Retry", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		}, 503, 1},
		{"a connection that is lost", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, 0, 1},
		{"a fault of the server", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }, 500, 1},
	} {
		var sent atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body := make([]byte, 10)
			n, _ := r.Body.Read(body)
			if string(body[:n]) != "value" {
				t.Errorf("%s: the body is %q", test.name, body[:n])
			}
			if sent.Add(1) == 1 {
				test.first(w, r)
			}
		}))
		client := &http.Client{Transport: &retryTransport{http.DefaultTransport, 5}}
		response, err := client.Post(server.URL+"/v1/secret/data/a", "application/json", strings.NewReader("value"))
		status := 0
		if err == nil {
			status = response.StatusCode
			response.Body.Close()
		}
		if status != test.status || sent.Load() != test.sent {
			t.Errorf("%s: status %d after %d requests, want %d after %d (%v)", test.name, status, sent.Load(), test.status, test.sent, err)
		}
		server.Close()
	}
}

package reconnect_test

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
)

const unsealed = `{"initialized": true, "sealed": false}`

func newClient(t *testing.T, s *reconnecttest.Service) *http.Client {
	base := s.Client().Transport.(*http.Transport).Clone()
	base.MaxConnsPerHost = 1 // so that waiting requests take over a connection at once
	client := &http.Client{Transport: reconnect.New(base)}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

// post returns the response's body. Unlike a GET, net/http never repeats it once it is sent.
func post(t *testing.T, client *http.Client, url string) string {
	response, err := client.Post(url, "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Error(err)
		return ""
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Error(err)
	}
	return string(body)
}

func TestLeavesASealedServerAndStaysWithAnUnsealedOne(t *testing.T) {
	for path, sealed := range map[string]string{
		"secret/data/app": `{"errors":["Vault is sealed"]}`,
		"sys/seal-status": `{"type":"shamir","initialized":true,"sealed":true}`,
	} {
		reconnecttest.Run(t, 2, reconnecttest.Respond(unsealed), func(t *testing.T, s *reconnecttest.Service) {
			client := newClient(t, s)
			for i, want := range []string{sealed, sealed, unsealed, unsealed, unsealed} {
				if got := post(t, client, s.URL+"/v1/"+path); got != want {
					t.Errorf("%s, request %d: got %s, want %s", path, i+1, got, want)
				}
			}
			if n := s.Connections.Load(); n != 3 {
				t.Errorf("%s: %d connections, want 3", path, n)
			}
		})
	}
}

func TestWaitingRequestsDoNotInheritTheConnection(t *testing.T) {
	const sealedConnections = 20
	reconnecttest.Run(t, sealedConnections, reconnecttest.Respond(unsealed), func(t *testing.T, s *reconnecttest.Service) {
		client := newClient(t, s)
		var refused atomic.Int32
		var all sync.WaitGroup
		for range 2 * sealedConnections {
			all.Go(func() {
				if post(t, client, s.URL+"/v1/secret/data/app") != unsealed {
					refused.Add(1)
				}
			})
		}
		all.Wait()
		if n := refused.Load(); !s.EnableHTTP2 && n != sealedConnections { // HTTP/2 sends them all before the first response
			t.Errorf("%d requests reached the sealed server on %d connections", n, sealedConnections)
		}
	})
}

// A proxy carries requests for several servers on one connection, so a 503 must not cost another request its response.
func TestRequestsInFlightFinish(t *testing.T) {
	arrived, release := make(chan struct{}), make(chan struct{})
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/busy" {
			http.Error(w, "busy", http.StatusServiceUnavailable)
			return
		}
		arrived <- struct{}{}
		<-release
		_, _ = io.WriteString(w, "written")
	})
	reconnecttest.Run(t, 0, handler, func(t *testing.T, s *reconnecttest.Service) {
		client := &http.Client{Transport: reconnect.New(s.Client().Transport.(*http.Transport))}
		result := make(chan string)
		go func() { result <- post(t, client, s.URL+"/write") }()
		<-arrived
		post(t, client, s.URL+"/busy")
		release <- struct{}{}
		if got := <-result; got != "written" {
			t.Errorf("the write in flight got %q", got)
		}
	})
}

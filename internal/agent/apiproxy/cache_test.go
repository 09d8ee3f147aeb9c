package apiproxy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/observe/metrics"
)

func TestEveryRenewalReachesTheServer(t *testing.T) {
	for path, want := range map[string]int{
		"auth/token/renew": 2, "auth/token/renew-self": 2, "auth/token/renew-accessor": 2, "team/auth/token/renew-self/": 2,
		"sys/renew": 2, "sys/leases/renew": 2, "sys/leases/renew/db/creds/app/1": 2, "db/creds/renew": 1,
	} {
		requests, counter := 0, metrics.New(metrics.Options{}).Counter("cache")
		c := newCache(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests++
			io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":60}`)
		}), nil, counter, counter, hclog.NewNullLogger())
		for range 2 {
			c.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPut, "/v1/"+path, nil))
		}
		if c.clear(clearRequest{Type: "all"}); requests != want {
			t.Errorf("%s: the server got %d requests, want %d", path, requests, want)
		}
	}
}

func TestRenewalThatShortensALeaseEvictsItInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:0"}) // the lease is not renewable, so nothing is sent
		if err != nil {
			t.Fatal(err)
		}
		issued, counter := 0, metrics.New(metrics.Options{}).Counter("cache")
		c := newCache(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			seconds := "3"
			if !strings.HasSuffix(r.URL.Path, "renew") {
				issued, seconds = issued+1, "3600"
			}
			io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":`+seconds+`}`)
		}), client, counter, counter, hclog.NewNullLogger())
		go c.run(t.Context())
		for _, path := range []string{"db/creds/app", "db/creds/app", "sys/leases/renew", "db/creds/app"} {
			c.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPut, "/v1/"+path, nil))
			time.Sleep(4 * time.Second)
		}
		if issued != 2 {
			t.Errorf("the server issued %d leases, want 2", issued)
		}
	})
}

// A renewal that fails before its entry is added evicts nothing, so the entry would be served forever.
func TestRenewalStartsAfterTheEntryIsAdded(t *testing.T) {
	counter := metrics.New(metrics.Options{}).Counter("cache")
	client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	c := newCache(nil, client, counter, counter, hclog.NewNullLogger())
	c.ctx = t.Context()
	defer c.clear(clearRequest{Type: "all"})

	c.next = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":60}`)

		c.mu.Lock() // blocks add
		go func() {
			defer c.mu.Unlock()
			select {
			case c.started <- struct{}{}: // only renew receives
				t.Error("renew started before the entry was added")
			case <-time.After(50 * time.Millisecond): // synctest cannot wait for a mutex
			}
		}()
	})
	c.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/v1/db/creds/app", nil))
}

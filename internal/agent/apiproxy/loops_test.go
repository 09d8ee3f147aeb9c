package apiproxy

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// The proxy's cache renews tokens and leases, but never resends a client's login or other request to the server. The cache
// never loops, whatever a renewal returns.
func TestCacheNeverLoops(t *testing.T) {
	for _, fault := range agenttest.Faults() {
		t.Run(fault.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fault.MaxLogins, fault.MaxSecrets = 1, 1
				server := &agenttest.Server{Fault: fault}
				client, err := remote.New(config.Server{Address: "http://127.0.0.1:1", Connections: server}, "caching")
				if err != nil {
					t.Fatal(err)
				}
				counter := metrics.New(metrics.Options{}).Counter("cache")
				c := newCache(server, client, counter, counter, hclog.NewNullLogger())
				for _, path := range []string{"/v1/auth/approle/login", "/v1/db/app"} {
					c.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPut, path, nil))
				}
				ctx, cancel := context.WithTimeout(t.Context(), agenttest.Duration)
				defer cancel()
				c.run(ctx)
				time.Sleep(time.Second) // let the renewals stop
				server.Check(t)
			})
		})
	}
}

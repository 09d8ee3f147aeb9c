package vaultclient_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// The first request and the first two probes reach a sealed pod. That is not an outage, and the next request succeeds.
func TestOneSealedPodIsNotAnOutage(t *testing.T) {
	reconnecttest.Run(t, 3, server(time.Hour), func(t *testing.T, service *reconnecttest.Service) {
		pool := startedTo(t, vaultclient.Redirect(nil))
		app := login("default")
		app.Server = vaultclient.Server{Address: service.URL, CACert: service.CACert}
		if err := read(pool, app, "secret/data/app"); !condition.Is(err, v1beta1.ReasonServerSealed) {
			t.Fatalf("got %v, want ServerSealed", err)
		}
		if pool.Out(app.Server.Key()) {
			t.Error("one sealed pod stops all requests to the cluster")
		}
		if err := read(pool, app, "secret/data/app"); err != nil {
			t.Error(err)
		}
	})
}

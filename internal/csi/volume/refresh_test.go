package volume

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
)

// A new login or a timer may have started a read before the secret changed. Refresh must not return that read's value.
func TestRefreshIgnoresEarlierRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency = time.Second
		var password atomic.Value
		password.Store("old")
		server := &agenttest.Server{Secret: func() (int, any) {
			data := map[string]any{"password": password.Load()}
			time.Sleep(latency)
			return http.StatusOK, map[string]any{"data": data}
		}}

		spec := Spec{
			Server:  config.Server{Address: "http://127.0.0.1:1", Connections: server},
			Mount:   "auth/kubernetes",
			Objects: []Object{{Path: "kv/app"}},
		}
		token := func(context.Context) (string, error) { return "jwt", nil }
		v, err := Open(spec, token, Options{Interval: time.Hour}, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := v.Close(false); err != nil {
				t.Error(err)
			}
		})

		synctest.Wait() // the server has read the old password, and has not responded yet
		if _, reads, _ := server.Counts(); reads != 1 {
			t.Fatalf("%d reads are in flight, want 1", reads)
		}
		password.Store("new")

		if err := v.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		secrets, _, err := v.subscription.Secrets()
		if err != nil || secrets[0].Data["password"] != "new" {
			t.Errorf("the volume has %v, want the new password: %v", secrets[0].Data, err)
		}
	})
}

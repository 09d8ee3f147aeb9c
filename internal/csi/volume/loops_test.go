package volume

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/config"
)

func TestVolumeNeverLoops(t *testing.T) {
	for _, fault := range agenttest.Faults() {
		t.Run(fault.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &agenttest.Server{Fault: fault}
				spec := Spec{Server: config.Server{Address: "http://127.0.0.1:1", Connections: server}, Mount: "auth/kubernetes", Objects: []Object{{Path: "db/app"}}}
				if fault.Write {
					spec.Objects[0].Method = "PUT"
				}
				token := func(context.Context) (string, error) { return "jwt", nil }
				v, err := Open(spec, token, Options{WatchEvents: true, Interval: 5 * time.Minute}, hclog.NewNullLogger())
				if err != nil {
					t.Fatal(err)
				}
				for began := time.Now(); time.Since(began) < agenttest.Duration; time.Sleep(20 * time.Millisecond) {
					v.store.Wake("db/app") // a flood of events
				}
				if err := v.Close(false); err != nil {
					t.Error(err)
				}
				server.Check(t)
			})
		})
	}
}

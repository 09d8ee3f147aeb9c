package run

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/agenttest"
	"github.com/strongroom/strongroom/internal/agent/lease"
)

// vault run reads each secret once and then only renews, at a bounded rate.
func TestRunNeverLoops(t *testing.T) {
	for _, fault := range agenttest.Faults() {
		if fault.Login != nil || fault.Write {
			continue // it neither logs in nor writes
		}
		t.Run(fault.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &agenttest.Server{Fault: fault}
				client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:1", HttpClient: &http.Client{Transport: server}})
				if err != nil {
					t.Fatal(err)
				}
				r := &runner{client: client, secrets: map[string]secret{}}
				if response, _ := client.Logical().Read("db/app"); response != nil {
					r.secrets["db/app"] = secret{response: response, lease: lease.Of("db/app", response)}
				}
				stop := r.startRenewals(t.Context())
				time.Sleep(agenttest.Duration)
				stop()
				if logins, secrets, renewals := server.Counts(); logins != 0 || secrets != 1 || renewals > 600 || fault.Renew != nil && len(r.secrets) > 0 && renewals == 0 {
					t.Errorf("%d logins, %d reads and %d renewals, want 0, 1 and 1 to 600", logins, secrets, renewals)
				}
			})
		})
	}
}

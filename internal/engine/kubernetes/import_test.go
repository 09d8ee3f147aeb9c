package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/kubernetes"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// The test sets the clock to the time when Vault's data was recorded. No lease has expired at that time, so no revocation tries
// to connect to the recorded Kubernetes host.
func TestImportFromVault(t *testing.T) {
	recorded := vaultdata.Load(t, "kubernetes")
	var roles []map[string]any
	if err := json.Unmarshal([]byte(recorded.Value(t, "roles")), &roles); err != nil {
		t.Fatal(err)
	}
	var leases [][]byte
	recorded.Run(t, func(t *testing.T, s *activetest.Server) {
		report := recorded.Import(t, s)
		if notes := fmt.Sprint(report.Notes); !report.Complete() || !strings.Contains(notes, "roles/wide") || !strings.Contains(notes, `the "get" verb`) {
			t.Errorf("lost %v, notes %s", report.Lost, notes)
		}
		for _, want := range roles {
			got := activetest.Data(t, s.Must(recorded.RootToken, engine.Read, fmt.Sprint("kubernetes/roles/", want["name"]), ""))
			for name, value := range want {
				if value != nil && !reflect.DeepEqual(got[name], value) {
					t.Errorf("%s: %s is %v, want %v", want["name"], name, got[name], value)
				}
			}
			if (got["allow_cluster_role_binding"] == true) != (want["name"] == "wide") {
				t.Errorf("%v", got)
			}
		}
		for key := range activetest.Keys(t, s.Store) {
			var l lease.Lease
			if e, err := s.Store.Get(t.Context(), key); err == nil && json.Unmarshal(e.Value, &l) == nil && l.Revoke != nil {
				leases = append(leases, l.Revoke)
			}
		}
	})
	if len(leases) != 4 {
		t.Fatalf("imported %q", leases)
	}
	kubernetes.RevokeImported(t, recorded.Value(t, "objects"), leases)
}

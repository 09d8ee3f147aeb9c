package kubernetes

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/kube"
)

// RevokeImported puts Vault's objects into the test cluster, and revokes the imported leases there. It is exported because
// the test that reads Vault's snapshot cannot be in this package.
func RevokeImported(t *testing.T, objects string, leases [][]byte) {
	f := newFixture(t)
	if lost := mountimporttest.Import(t, f.Mounted, map[string]string{"config": toJSON(f.config())}); len(lost) > 0 {
		t.Fatal(lost)
	}
	f.namespace = "imported"
	f.admin("POST", "/api/v1/namespaces", `{"metadata":{"name":"imported"}}`)
	f.apply(objects)
	f.admin("DELETE", f.accounts()+"/imported-bound", "")
	f.admin("POST", f.accounts(), `{"metadata":{"name":"imported-bound"}}`) // not Vault's any more
	if n := strings.Count(objects, vaultLabelValue); n != 8 || len(f.existing("imported-wide")) != 3 {
		t.Fatalf("Vault created %d objects", n)
	}
	for _, l := range append(leases, leases...) { // the second time, nothing is found
		if err := f.Revoke(l); err != nil {
			t.Errorf("%s: %v", l, err)
		}
	}
	if bound := f.existing("imported-bound"); len(bound) != 1 || bound[kube.ServiceAccount] == nil || len(f.existing("imported-rules"))+len(f.existing("imported-wide")) > 0 {
		t.Errorf("left: %v, %v, %v", bound, f.existing("imported-rules"), f.existing("imported-wide"))
	}
}

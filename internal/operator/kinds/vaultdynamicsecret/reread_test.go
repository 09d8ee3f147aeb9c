package vaultdynamicsecret

import (
	"testing"

	"github.com/strongroom/strongroom/api/v1beta1"
)

// Other paths without a lease may generate a new value at each read.
func TestSyncRereadsAStaticRoleWithoutTheFlag(t *testing.T) {
	for path, want := range map[string]bool{"static-creds/app": true, "policies/password/app/generate": false} {
		vds := &v1beta1.VaultDynamicSecret{}
		vds.Spec.Path, vds.Annotations = path, map[string]string{v1beta1.SyncNowAnnotation: "1"}
		if got := mustReread(vds); got != want {
			t.Errorf("%s: reread = %v", path, got)
		}
	}
}

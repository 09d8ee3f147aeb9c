//go:build faults

package driver

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/csi/pod"
	"github.com/strongroom/strongroom/internal/csi/volume"
)

// A driver can crash after it mounts a volume and before it writes the files.
func TestPublishAfterCrash(t *testing.T) {
	var denied atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if denied.Load() {
			http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, `{"auth":{"client_token":"t","lease_duration":3600},"data":{"key":"value"}}`)
	}))
	defer server.Close()

	path := filepath.Join(t.TempDir(), "mount")
	if _, err := mount(path); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unmount(path) })

	for _, step := range []struct {
		name            string
		denied, wantErr bool
		want            []string
	}{
		{"empty volume, login denied", true, true, nil},
		{"empty volume", false, false, []string{"key=value 600"}},
		{"existing files, login denied", true, false, []string{"key=value 600"}},
	} {
		denied.Store(step.denied)
		d := New(Options{
			Defaults: volume.Spec{Server: config.Server{Address: server.URL}, Mount: "auth/jwt", Mode: 0o600},
			Logger:   hclog.NewNullLogger(),
		})
		_, err := d.NodePublishVolume(t.Context(), &csi.NodePublishVolumeRequest{
			VolumeId: "csi-1", TargetPath: path, Readonly: true, VolumeCapability: &csi.VolumeCapability{},
			VolumeContext: map[string]string{
				"csi.storage.k8s.io/ephemeral": "true", "csi.storage.k8s.io/pod.name": "p", "csi.storage.k8s.io/pod.namespace": "n",
				"csi.storage.k8s.io/serviceAccount.name": "default", "roleName": "app", "secretPath": "secret/app",
				pod.TokensAttribute: `{"":{"token":"jwt"}}`,
			},
		})
		d.stopAll()

		if (err != nil) != step.wantErr {
			t.Errorf("%s: got error %v", step.name, err)
		}
		if got := listFiles(t, path); !slices.Equal(got, step.want) {
			t.Errorf("%s: the volume has %q, want %q", step.name, got, step.want)
		}
	}
}

package driver

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// listFiles returns the name, content and mode of each file that an application sees in dir.
func listFiles(t *testing.T, dir string) (all []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), "..") {
			continue
		}
		root := filepath.Join(dir, entry.Name()) + "/."
		if info, err := os.Stat(root); err != nil || !info.IsDir() {
			root = filepath.Join(dir, entry.Name())
		}
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			info, _ := os.Stat(path)
			name, _ := filepath.Rel(dir, path)
			all = append(all, fmt.Sprintf("%s=%s %o", name, text, info.Mode()))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// All files change atomically when the ..data symlink is replaced, and no old file remains.
func TestReplace(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string, mode os.FileMode) volume.File {
		return volume.File{Name: name, Content: []byte(text), Mode: mode}
	}
	for _, step := range []struct {
		files []volume.File
		want  []string
	}{
		{[]volume.File{file("a", "1", 0o640), file("b", "1", 0o444), file("c/d", "1", 0o600)}, []string{"a=1 640", "b=1 444", "c/d=1 600"}},
		{[]volume.File{file("a", "2", 0o640), file("c", "2", 0o600)}, []string{"a=2 640", "c=2 600"}},
		{[]volume.File{file("a/b", "3", 0o640)}, []string{"a/b=3 640"}},
	} {
		if err := replaceFiles(dir, step.files, os.Getgid()); err != nil {
			t.Fatal(err)
		}
		if got := listFiles(t, dir); !slices.Equal(got, step.want) {
			t.Errorf("the folder has %q, want %q", got, step.want)
		}
		if entries, _ := os.ReadDir(dir); len(entries) != 2+len(topLevelNames(step.files)) {
			t.Errorf("something old is left: %v", entries)
		}
	}
}

// topLevelNames returns the names in the root of a volume.
func topLevelNames(files []volume.File) map[string]bool {
	top := map[string]bool{}
	for _, f := range files {
		first, _, _ := strings.Cut(f.Name, "/")
		top[first] = true
	}
	return top
}

// An unsupported request gets an error that explains what to change, and nothing is mounted.
func TestPublishRefuses(t *testing.T) {
	d := New(Options{Logger: hclog.NewNullLogger()})
	path := filepath.Join(t.TempDir(), "mount")
	request := func(change func(r *csi.NodePublishVolumeRequest)) *csi.NodePublishVolumeRequest {
		r := &csi.NodePublishVolumeRequest{
			VolumeId: "csi-1", TargetPath: path, Readonly: true, VolumeCapability: &csi.VolumeCapability{},
			VolumeContext: map[string]string{
				"csi.storage.k8s.io/ephemeral": "true", "csi.storage.k8s.io/pod.name": "p", "csi.storage.k8s.io/pod.namespace": "n",
				"csi.storage.k8s.io/serviceAccount.name": "default", "roleName": "app", "secretPath": "secret/app",
			},
		}
		change(r)
		return r
	}
	for _, test := range []struct {
		change func(r *csi.NodePublishVolumeRequest)
		want   string
	}{
		{func(r *csi.NodePublishVolumeRequest) { r.Readonly = false }, "add readOnly: true to the pod's csi volume"},
		{func(r *csi.NodePublishVolumeRequest) { delete(r.VolumeContext, "csi.storage.k8s.io/ephemeral") }, "does not support persistent volumes"},
		{func(r *csi.NodePublishVolumeRequest) { delete(r.VolumeContext, "csi.storage.k8s.io/pod.name") }, "set podInfoOnMount: true"},
		{func(r *csi.NodePublishVolumeRequest) { r.VolumeContext["vaultAddress"] = "http://elsewhere" }, "vaultAddress cannot be set in a pod"},
		{func(r *csi.NodePublishVolumeRequest) {
			r.VolumeContext["csi.storage.k8s.io/serviceAccount.tokens"] = "x"
		}, "are not in the JSON format that Kubernetes uses"},
		{func(r *csi.NodePublishVolumeRequest) { r.TargetPath = "mount" }, "the request needs a volume ID, an absolute target path"},
	} {
		_, err := d.NodePublishVolume(context.Background(), request(test.change))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s is there", path)
		}
	}
}

package provider

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/config"
)

func TestSymlinkChains(t *testing.T) {
	root := t.TempDir()
	target := root + "/pods/mine/volumes/kubernetes.io~csi/v/mount"
	err := errors.Join(os.MkdirAll(target, 0o700), os.MkdirAll(root+"/tls/..1", 0o700), os.WriteFile(root+"/tls/..1/ca", nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for link, to := range map[string]string{
		"/tls/..data":     "..1", // the layout of a Secret volume
		"/tls/ca":         "..data/ca",
		"/alias":          root + "/tls/..data",
		"/pods/mine/link": root + "/tls",
		"/absolute":       root + "/pods/mine/link/ca",
		"/relative":       "pods/mine/link",
		"/loop":           "loop",
	} {
		if err := os.Symlink(to, root+link); err != nil {
			t.Fatal(err)
		}
	}

	for path, want := range map[string]error{
		"/tls":         nil,
		"/tls/ca":      nil,
		"/alias/../ca": nil,
		"/absolute":    errForbiddenPath,
		"/relative/ca": errForbiddenPath,
		"/absent":      os.ErrNotExist,
		"/loop":        syscall.ELOOP,
	} {
		if err := checkPaths(config.Server{CACert: root + path}, config.Server{}, target); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", path, err, want)
		}
	}
}

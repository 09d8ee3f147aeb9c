package kubetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// storeDriverModule is the Secrets Store CSI driver.
const storeDriverModule = "sigs.k8s.io/secrets-store-csi-driver"

// module is the output of go mod download -json.
type module struct{ Dir, Error string }

// BuildStoreDriver returns a directory with the binary secrets-store-csi-driver. conda-forge does not have it.
func BuildStoreDriver(ctx context.Context, progress io.Writer) (dir string, err error) {
	return storeDriverSet.build(ctx, progress)
}

func (s source) compileStoreDriver(ctx context.Context, progress io.Writer, out string) error {
	s.dir, s.unshared = s.storeDriverDir(), gobuild.ThirdParty()
	return s.goBuild(ctx, progress, "-s -w", out, storeDriverModule+"/cmd/secrets-store-csi-driver")
}

// storeDriverDir is the module that selects the versions of the driver and of its dependencies.
func (s source) storeDriverDir() string { return filepath.Join(s.dir, "storedriver") }

// StoreDriverManifests is the directory of the driver's own manifests, in Go's module cache.
func StoreDriverManifests(ctx context.Context) (dir string, err error) {
	src, err := findSource()
	if err != nil {
		return "", fmt.Errorf("kubetest: %w", err)
	}
	var m module
	out, err := exec.CommandContext(ctx, "go", "-C", src.storeDriverDir(), "mod", "download", "-json", storeDriverModule).Output()
	err = errors.Join(json.Unmarshal(out, &m), err)
	if m.Error != "" {
		err = errors.New(m.Error)
	}
	if err != nil {
		return "", fmt.Errorf("kubetest: download %s: %w", storeDriverModule, err)
	}
	return filepath.Join(m.Dir, "deploy"), nil
}

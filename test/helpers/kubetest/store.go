package kubetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// storeDriverModule is the Secrets Store CSI driver.
const storeDriverModule = "sigs.k8s.io/secrets-store-csi-driver"

// The driver compiles this much from empty caches. It needs older packages than Kubernetes, so it shares none.
const (
	coldStoreCPU      = 200 * time.Second
	coldStorePackages = 660
)

// module is the output of go mod download -json.
type module struct{ Dir, Error string }

// BuildStoreDriver is like [Build] for the binary secrets-store-csi-driver.
func BuildStoreDriver(ctx context.Context, progress io.Writer) (dir string, err error) {
	return build(ctx, progress, "secrets-store-", []string{"storedriver/go.mod", "storedriver/go.sum"}, source.compileStoreDriver)
}

func (s source) compileStoreDriver(ctx context.Context, progress io.Writer, out string) error {
	what := announce(progress, "building the Secrets Store CSI driver from source", coldStoreCPU, coldStorePackages)
	s.dir, s.unshared = s.storeDriverDir(), gobuild.ThirdParty()
	return s.goBuild(ctx, progress, what, "-s -w", out+"/", storeDriverModule+"/cmd/secrets-store-csi-driver")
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

package kubetest

import (
	"context"
	"io"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

// PrebuiltVersion is the version of Kubernetes that [InstallPrebuilt] installs. It is older than that of [Build].
const PrebuiltVersion = "1.34"

// InstallPrebuilt returns a directory with conda-forge's etcd, kubectl and Kubernetes servers.
// Without micromamba, its error is [conda.ErrNoMicromamba].
func InstallPrebuilt(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return conda.Install(ctx, progress, "kubernetes-server="+PrebuiltVersion, "kubernetes-client="+PrebuiltVersion, "etcd")
}

// StartPrebuilt is [Start] with the binaries from [InstallPrebuilt].
func StartPrebuilt(ctx context.Context, binDir, dir string) (*ControlPlane, error) {
	return startControlPlane(ctx, &ControlPlane{BinDir: binDir, site: site{prebuilt: true}}, dir)
}

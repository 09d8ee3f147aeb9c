package kubetest

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

// Install returns a directory with etcd, kubectl and the servers of Kubernetes, including the kubelet.
// They come from conda-forge. Without micromamba, a newer version is built from source.
func Install(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return installOrBuild(ctx, progress, kubernetesSet, "kubernetes-server=1.34", "kubernetes-client=1.34", "etcd")
}

// InstallHelm is like [Install] for Helm 3.
func InstallHelm(ctx context.Context, progress io.Writer) (binDir string, err error) {
	return installOrBuild(ctx, progress, helmSet, "kubernetes-helm=3.19")
}

func installOrBuild(ctx context.Context, progress io.Writer, set binarySet, packages ...string) (binDir string, err error) {
	binDir, err = conda.Install(ctx, progress, packages...)
	if err == nil || ctx.Err() != nil {
		return binDir, err
	}
	if !errors.Is(err, conda.ErrNoMicromamba) {
		fmt.Fprintf(progress, "warning: %v\nBuilding %s from source instead.\n", err, set.title)
	}
	return set.build(ctx, progress)
}

package kubetest

import (
	"errors"
	"os"
	"os/exec"
	"slices"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

// cniDir is where Debian has the network plugins.
const cniDir = "/usr/lib/cni"

// needs are the programs that nodes are made of, and the Debian packages that
// have them.
var needs = []struct{ program, pkg string }{
	{"containerd", "containerd"},
	{"ctr", "containerd"},
	{"runc", "runc"},
	{cniDir + "/ptp", "containernetworking-plugins"},
	{"nft", "nftables"},
	{"ip", "iproute2"},
	{"nsenter", "util-linux"},
	{"mount", "mount"},
}

// installPackages installs the Debian packages that nodes need.
func installPackages() error {
	if os.Getuid() != 0 {
		return errors.New("a cluster with nodes needs root, for its namespaces, mounts and network devices; " +
			"run this as root, or use a control plane alone (kubetest.Start, kubeup up)")
	}
	for _, need := range needs {
		if err := apt.Install(need.pkg, "", func() bool { return !slices.Contains(missingPackages(), need.pkg) }); err != nil {
			return err
		}
	}
	return nil
}

func missingPackages() (packages []string) {
	for _, need := range needs {
		if _, err := exec.LookPath(need.program); err != nil && !slices.Contains(packages, need.pkg) {
			packages = append(packages, need.pkg)
		}
	}
	return packages
}

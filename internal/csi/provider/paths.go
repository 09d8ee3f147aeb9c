package provider

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/config"
)

const maxCertFile = 4 << 20 // bytes; far more than a system's CA bundle

var errForbiddenPath = errors.New("the path leads to the volumes of pods, or to /dev, /proc or /sys")

// checkPaths checks the files and the socket that a SecretProviderClass names. The provider mounts the volumes of all
// pods on its node, so a class could otherwise log in with another pod's key, or use another pod's agent.
func checkPaths(class, defaults config.Server, targetPath string) error {
	forbidden := []string{"/dev", "/proc", "/sys"}
	if podDir, _, found := strings.Cut(targetPath, "/volumes/kubernetes.io~csi/"); found {
		podsDir := filepath.Dir(podDir)
		if resolved, err := filepath.EvalSymlinks(podsDir); err == nil {
			podsDir = resolved
		}
		forbidden = append(forbidden, podsDir)
	}

	for _, p := range []struct{ parameter, path, trusted string }{
		{"vaultAddress", socketPath(class.Address), socketPath(defaults.Address)},
		{"vaultCACertPath", class.CACert, defaults.CACert},
		{"vaultCADirectory", class.CAPath, defaults.CAPath},
		{"vaultTLSClientCertPath", class.ClientCert, defaults.ClientCert},
		{"vaultTLSClientKeyPath", class.ClientKey, defaults.ClientKey},
	} {
		if p.path == "" || p.path == p.trusted {
			continue
		}

		err := filepath.WalkDir(p.path, func(path string, _ fs.DirEntry, _ error) error { return checkPath(path, forbidden) })
		if err != nil {
			return fmt.Errorf("%s: %w: use a path that the chart's csi.volumeMounts adds to the provider", p.parameter, err)
		}
	}
	return nil
}

func socketPath(address string) string {
	if path, ok := strings.CutPrefix(address, "unix://"); ok {
		return path
	}
	return ""
}

// checkPath checks every step of path, because a pod can change a symbolic link in its own volume after the check.
func checkPath(path string, forbidden []string) error {
	current := "/"
	if !filepath.IsAbs(path) {
		var err error
		current, err = os.Getwd()
		if err != nil {
			return err
		}
	}

	for element := range strings.SplitSeq(path, "/") {
		next, err := filepath.EvalSymlinks(filepath.Join(current, element))
		if err != nil {
			return err
		}
		if slices.ContainsFunc(forbidden, func(dir string) bool { return strings.HasPrefix(next+"/", dir+"/") }) {
			return errForbiddenPath
		}
		current = next
	}

	info, err := os.Stat(current)
	if err != nil {
		return err
	}
	if info.Size() > maxCertFile {
		return fmt.Errorf("%s is too large for a certificate or key", path)
	}
	return nil
}

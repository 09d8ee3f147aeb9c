package provider

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/agent/config"
)

const (
	maxCertFile = 4 << 20 // bytes; far more than a system's CA bundle
	maxSymlinks = 40      // in one path, as in Linux
)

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
	resolved, err := resolvePath(path, forbidden)
	if err != nil {
		return err
	}

	info, err := os.Stat(resolved)
	if err != nil {
		return err
	}
	if info.Size() > maxCertFile {
		return fmt.Errorf("%s is too large for a certificate or key", path)
	}
	return nil
}

// resolvePath is like filepath.EvalSymlinks, but fails if any step enters a forbidden directory, even within a link's target.
func resolvePath(path string, forbidden []string) (string, error) {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = dir + "/" + path // filepath.Join would remove "link/.."
	}

	current := "/"
	links := 0
	for path != "" {
		element, rest, _ := strings.Cut(path, "/")
		next := filepath.Join(current, element)
		if slices.ContainsFunc(forbidden, func(dir string) bool { return strings.HasPrefix(next+"/", dir+"/") }) {
			return "", errForbiddenPath
		}

		info, err := os.Lstat(next)
		if err != nil {
			return "", err
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			current, path = next, rest
			continue
		}

		links++
		if links > maxSymlinks {
			return "", syscall.ELOOP
		}
		target, err := os.Readlink(next)
		if err != nil {
			return "", err
		}
		if filepath.IsAbs(target) {
			current = "/"
		}
		path = target + "/" + rest
	}
	return current, nil
}

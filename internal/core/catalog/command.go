package catalog

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
)

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// CheckName rejects a name that cannot be used in a path or an accessor.
func CheckName(name string) error {
	if len(name) > 128 || !validName.MatchString(name) {
		return engine.Invalidf("the plugin name %.140q is invalid: "+
			"use up to 128 letters, digits, dots, - and _, and begin with a letter or digit", name)
	}
	return nil
}

func CheckType(kind string) error {
	if !slices.Contains(Types(), kind) {
		return engine.Invalidf("%q is not a plugin type: use auth, database or secret", kind)
	}
	return nil
}

// CheckEnv validates variables set through the API. They must not read the server's environment, or load code that has no checksum.
func CheckEnv(env []string) error {
	for i, entry := range env {
		name, _, ok := strings.Cut(entry, "=")
		switch {
		case !ok || name == "" || strings.ContainsRune(entry, 0):
			return engine.Invalidf("env: entry %d is not NAME=VALUE", i+1)
		case strings.HasPrefix(name, "LD_") || strings.HasPrefix(name, "DYLD_") || name == "GCONV_PATH":
			return engine.Invalidf("env: %s can make the plugin load code that its SHA-256 checksum does not cover: "+
				"set this variable in a plugin block of the server's configuration instead", name)
		}
	}
	return nil
}

// ParseVersion returns a semantic version in its canonical form, such as v1.2.0. "" stays "".
func ParseVersion(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	v, err := semver.NewVersion(text)
	if err != nil {
		return "", engine.Invalidf("the version %.100q is not a semantic version, such as v1.2.0", text)
	}
	return "v" + v.String(), nil
}

// IsBuiltinVersion reports whether version is one that Vault or OpenBao gives its built-in plugins.
func IsBuiltinVersion(version string) bool {
	_, metadata, _ := strings.Cut(version, "+")
	return slices.Contains(strings.Split(metadata, "."), "builtin")
}

// compareVersions orders canonical versions. "" sorts first.
func compareVersions(a, b string) int {
	x, errA := semver.NewVersion(a)
	y, errB := semver.NewVersion(b)
	if errA == nil && errB == nil && !x.Equal(y) {
		return x.Compare(y)
	}
	return strings.Compare(a, b)
}

// Command returns the command that starts p on this node. The file must be in the plugin directory after symlinks are resolved.
func (c *Catalog) Command(p Plugin) (pluginhost.Command, error) {
	path, err := c.locate(p.Command)
	command := pluginhost.Command{
		Path:     path,
		Args:     p.Args,
		Env:      p.Env,
		SHA256:   p.SHA256,
		TempDir:  c.TempDir,
		File:     c.File,
		Version:  p.Version,
		Isolated: true,
	}
	if err != nil {
		return command, err
	}

	if len(p.SHA256) != sha256.Size {
		return command, errors.New("the registration has no SHA-256: register the plugin again")
	}
	if p.Declared {
		return command, nil
	}
	return command, CheckEnv(p.Env) // imported registrations need this check too
}

func (c *Catalog) locate(command string) (string, error) {
	if c.Directory == "" {
		return "", errors.New("this node has no plugin_directory: set it in the server's configuration, and restart the node")
	}
	if !filepath.IsLocal(command) {
		return "", fmt.Errorf("the command %q is not in plugin_directory: use the name of a file in that directory", command)
	}

	dir, err := filepath.EvalSymlinks(c.Directory)
	if err != nil {
		return "", fmt.Errorf("open plugin_directory: %w", err)
	}

	path, err := filepath.EvalSymlinks(filepath.Join(dir, command))
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("this node has no file %q in %s: install the plugin on every node", command, c.Directory)
	}
	if err != nil {
		return "", err
	}

	if inside, err := filepath.Rel(dir, path); err != nil || !filepath.IsLocal(inside) {
		return "", fmt.Errorf("%q is a link to a file outside plugin_directory: copy the file into plugin_directory", command)
	}
	return filepath.Abs(path)
}

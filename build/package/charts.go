package main

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/build/program"
)

// k3sManifest is the manifest for K3s. Its arguments are the two charts in base64.
//
//go:embed k3s.yaml
var k3sManifest string

// writeCharts writes both charts as a Helm repository, as directories whose names have no version, and in a manifest for K3s.
func (o options) writeCharts(src program.Source) error {
	index := repositoryIndex{APIVersion: "v1", Generated: src.Created.UTC(), Entries: map[string][]map[string]any{}}
	var encoded []any
	for _, name := range []string{"vault", "vault-secrets-operator"} {
		files, err := chartFiles(src.Root, name, o.version)
		if err != nil {
			return err
		}
		path := filepath.Join(o.out, name+"-"+o.version+".tgz")
		if err := writeTar(path, files, src.Created); err != nil {
			return err
		}
		for _, f := range files {
			unpacked := filepath.Join(o.out, "helm", f.name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(unpacked), 0o755), os.WriteFile(unpacked, f.content, 0o644)); err != nil {
				return err
			}
		}
		archive, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := index.add(name, filepath.Base(path), files[0].content, archive); err != nil {
			return err
		}
		encoded = append(encoded, base64.StdEncoding.EncodeToString(archive))
	}
	text, err := yaml.Marshal(index)
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(o.out, "index.yaml"), text, 0o644),
		os.WriteFile(filepath.Join(o.out, "strongroom-k3s.yaml"), fmt.Appendf(nil, k3sManifest, encoded...), 0o644),
	)
}

// repositoryIndex is the index.yaml of a chart repository.
type repositoryIndex struct {
	APIVersion string                      `json:"apiVersion"`
	Generated  time.Time                   `json:"generated"`
	Entries    map[string][]map[string]any `json:"entries"`
}

// add lists a chart archive. Its URL is relative, so that any web server can serve the directory under any path.
func (r repositoryIndex) add(name, filename string, chartYAML, archive []byte) error {
	var entry map[string]any
	if err := yaml.Unmarshal(chartYAML, &entry); err != nil {
		return fmt.Errorf("parse Chart.yaml of %s: %w", name, err)
	}
	entry["urls"] = []string{filename}
	entry["digest"] = fmt.Sprintf("%x", sha256.Sum256(archive))
	entry["created"] = r.Generated
	r.Entries[name] = append(r.Entries[name], entry)
	return nil
}

// chartVersionOf returns the charts' version for a version of the binaries. Helm hides prereleases unless it gets --devel.
// That suits a release candidate, but not the default build, so the suffix from build/version becomes build metadata.
func chartVersionOf(version string) string {
	if release, prerelease, _ := strings.Cut(version, "-"); prerelease == "dev" || strings.HasPrefix(prerelease, "dev.g") {
		return release + "+" + prerelease
	}
	return version
}

var (
	chartVersion = regexp.MustCompile(`(?m)^version: .*$`)
	appVersion   = regexp.MustCompile(`(?m)^appVersion: (.*)$`)
)

// chartFiles returns the files of a chart, Chart.yaml first, with the given version as their image tag.
func chartFiles(root, name, version string) ([]file, error) {
	dir := filepath.Join(root, "charts", name)
	description, err := os.ReadFile(filepath.Join(dir, "Chart.yaml"))
	if err != nil {
		return nil, err
	}
	app := appVersion.FindSubmatch(description)
	if app == nil || !chartVersion.Match(description) {
		return nil, errors.New(dir + "/Chart.yaml must set both version and appVersion")
	}
	description = chartVersion.ReplaceAll(description, []byte("version: "+chartVersionOf(version)))
	description = appVersion.ReplaceAll(description, []byte("appVersion: "+version))
	files := []file{{name + "/Chart.yaml", 0o644, description}} // Helm expects this file first
	ignored, err := os.ReadFile(filepath.Join(dir, ".helmignore"))
	if err != nil {
		return nil, err
	}
	chart := os.DirFS(dir)
	err = fs.WalkDir(chart, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path == "Chart.yaml" || matches(string(ignored), entry.Name()) {
			return err
		}
		content, err := fs.ReadFile(chart, path)
		if err != nil {
			return err
		}
		if path == "values.yaml" || path == "files/defaults.yaml" {
			content = []byte(strings.ReplaceAll(string(content), "tag: "+string(app[1])+"\n", "tag: "+version+"\n"))
		}
		files = append(files, file{name + "/" + path, 0o644, content})
		return nil
	})
	return files, err
}

// matches reports whether name matches any line of patterns.
func matches(patterns, name string) bool {
	for pattern := range strings.Lines(patterns) {
		if ok, _ := filepath.Match(strings.TrimSpace(pattern), name); ok {
			return true
		}
	}
	return false
}

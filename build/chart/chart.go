// Package chart prepares the Helm charts for a release.
package chart

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/build/tgz"
)

// Version returns the charts' version for a version of the binaries. Helm hides prereleases unless it gets --devel.
// That suits a release candidate, but not the default build, so the suffix from build/version becomes build metadata.
func Version(version string) string {
	release, prerelease, _ := strings.Cut(version, "-")
	isDefaultBuild := prerelease == "dev" || strings.HasPrefix(prerelease, "dev.g")
	if isDefaultBuild {
		return release + "+" + prerelease
	}
	return version
}

var (
	chartVersion = regexp.MustCompile(`(?m)^version: .*$`)
	appVersion   = regexp.MustCompile(`(?m)^appVersion: (.*)$`)
)

// Files returns the files of a chart, Chart.yaml first, with the given version as their image tag.
func Files(root, name, version string) ([]tgz.File, error) {
	dir := filepath.Join(root, "charts", name)
	chartYAML, err := os.ReadFile(filepath.Join(dir, "Chart.yaml"))
	if err != nil {
		return nil, err
	}

	app := appVersion.FindSubmatch(chartYAML)
	if app == nil || !chartVersion.Match(chartYAML) {
		return nil, errors.New(dir + "/Chart.yaml must set both version and appVersion")
	}
	oldVersion := string(app[1])

	chartYAML = chartVersion.ReplaceAll(chartYAML, []byte("version: "+Version(version)))
	chartYAML = appVersion.ReplaceAll(chartYAML, []byte("appVersion: "+version))
	files := []tgz.File{{Name: name + "/Chart.yaml", Mode: 0o644, Content: chartYAML}} // Helm expects this file first

	ignored, err := os.ReadFile(filepath.Join(dir, ".helmignore"))
	if err != nil {
		return nil, err
	}

	chart := os.DirFS(dir)
	err = fs.WalkDir(chart, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() || path == "Chart.yaml" || matches(string(ignored), entry.Name()) {
			return nil
		}

		content, err := fs.ReadFile(chart, path)
		if err != nil {
			return err
		}
		if path == "values.yaml" || path == "files/defaults.yaml" {
			content = []byte(strings.ReplaceAll(string(content), "tag: "+oldVersion+"\n", "tag: "+version+"\n"))
		}

		files = append(files, tgz.File{Name: name + "/" + path, Mode: 0o644, Content: content})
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

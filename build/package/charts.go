package main

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/build/chart"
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
		files, err := chart.Files(src.Root, name, o.version)
		if err != nil {
			return err
		}

		path := filepath.Join(o.out, name+"-"+o.version+".tgz")
		if err := writeTar(path, files, src.Created); err != nil {
			return err
		}

		for _, f := range files {
			unpacked := filepath.Join(o.out, "helm", f.Name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(unpacked), 0o755), os.WriteFile(unpacked, f.Content, 0o644)); err != nil {
				return err
			}
		}

		archive, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		chartYAML := files[0].Content
		if err := index.add(name, filepath.Base(path), chartYAML, archive); err != nil {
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

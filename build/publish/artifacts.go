package main

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/content/memory"
	"oras.land/oras-go/v2/content/oci"
	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/build/chart"
	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/tgz"
)

// artifact is an image or a chart.
type artifact struct {
	name, tag string // the name is relative to HOST/OWNER
	root      ocispec.Descriptor
	store     content.ReadOnlyStorage
}

// components has the server last, because its chart's kit names the operator's chart.
var components = []struct{ image, chart string }{{"strongroom-operator", "vault-secrets-operator"}, {"strongroom", "vault"}}

const chartFolder = "charts/"

// loadArtifacts returns each artifact after those that it names.
func loadArtifacts(ctx context.Context, dest destination, imageDir, version string) ([]artifact, error) {
	src, err := program.Find(ctx, version)
	if err != nil {
		return nil, err
	}

	var images, charts []artifact
	for _, names := range components {
		image, err := loadImage(ctx, imageDir, names.image, version)
		if err != nil {
			return nil, fmt.Errorf("read the image %s: %w. Run make image", names.image, err)
		}
		images = append(images, image)

		files, err := chart.Files(src.Root, names.chart, version)
		if err != nil {
			return nil, err
		}
		if err := setRegistry(files, dest, names.image); err != nil {
			return nil, err
		}

		packed, err := packChart(ctx, files, names.chart, version, src)
		if err != nil {
			return nil, fmt.Errorf("pack the chart %s: %w", names.chart, err)
		}
		charts = append(charts, packed)
	}
	return append(images, charts...), nil
}

func loadImage(ctx context.Context, dir, name, version string) (artifact, error) {
	store, err := oci.NewFromTar(ctx, filepath.Join(dir, name+"-"+version+".tar"))
	if err != nil {
		return artifact{}, err
	}

	root, err := store.Resolve(ctx, version)
	return artifact{name: name, tag: version, root: root, store: store}, err
}

// setRegistry makes the pushed image a chart's default, and adds the annotations that _shared.tpl reads.
func setRegistry(files []tgz.File, dest destination, image string) error {
	annotations := fmt.Sprintf("\nannotations:\n  strongroom/registry: %q\n", dest.prefix())
	if dest.plainHTTP {
		annotations += "  strongroom/plain-http: \"true\"\n"
	}

	type edit struct{ from, to string }
	repository := edit{"repository: " + image + "\n", fmt.Sprintf("repository: %q\n", dest.prefix()+"/"+image)}
	edits := map[string]edit{"Chart.yaml": {"\nannotations:\n", annotations}, "values.yaml": repository, "files/defaults.yaml": repository}

	for i, f := range files {
		_, path, _ := strings.Cut(f.Name, "/")
		e, ok := edits[path]
		if !ok {
			continue
		}

		if bytes.Count(f.Content, []byte(e.from)) != 1 {
			return fmt.Errorf("charts/%s must contain %q exactly once", f.Name, e.from)
		}
		files[i].Content = bytes.Replace(f.Content, []byte(e.from), []byte(e.to), 1)
	}
	return nil
}

// packChart creates what helm push would, but with the commit's time, so that a rerun has the same digest.
func packChart(ctx context.Context, files []tgz.File, name, version string, src program.Source) (artifact, error) {
	store := memory.New()

	metadata, err := yaml.YAMLToJSON(files[0].Content)
	if err != nil {
		return artifact{}, err
	}
	config, err := oras.PushBytes(ctx, store, "application/vnd.cncf.helm.config.v1+json", metadata)
	if err != nil {
		return artifact{}, err
	}

	archive, err := tgz.Pack(files, src.Created)
	if err != nil {
		return artifact{}, err
	}
	layer, err := oras.PushBytes(ctx, store, "application/vnd.cncf.helm.chart.content.v1.tar+gzip", archive)
	if err != nil {
		return artifact{}, err
	}

	annotations := src.Annotations()
	annotations[ocispec.AnnotationCreated] = src.Created.Format(time.RFC3339)
	root, err := oras.PackManifest(ctx, store, oras.PackManifestVersion1_0, "", oras.PackManifestOptions{
		ConfigDescriptor:    &config,
		Layers:              []ocispec.Descriptor{layer},
		ManifestAnnotations: annotations,
	})
	tag := strings.ReplaceAll(chart.Version(version), "+", "_") // as in Helm, because a tag cannot contain +
	return artifact{name: chartFolder + name, tag: tag, root: root, store: store}, err
}

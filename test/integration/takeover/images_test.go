//go:build clients

package takeover

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"sigs.k8s.io/yaml"
)

// buildImages returns the archives of two images: Strongroom's image, and a copy of it that contains Vault's binary.
func buildImages(t *testing.T, vault string) []string {
	var chart struct{ AppVersion string }
	check(t, yaml.Unmarshal(must(os.ReadFile("../../../charts/vault/Chart.yaml"))(t), &chart))
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "sh", "-ec", `go run ./build/image -version "$1" -arch "$2" -out "$3"; tar -xf "$3/strongroom.tar" -C "$3"`,
		"sh", chart.AppVersion, runtime.GOARCH, dir)
	build.Dir = "../../.."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the images: %v\n%s", err, out)
	}
	outer := must(layout.ImageIndexFromPath(dir))(t)
	platforms := must(outer.ImageIndex(must(outer.IndexManifest())(t).Manifests[0].Digest))(t)
	image := must(platforms.Image(must(platforms.IndexManifest())(t).Manifests[0].Digest))(t)

	var layer bytes.Buffer
	files, sources := tar.NewWriter(&layer), map[string]string{"/bin/vault": vault}
	if loader := dynamicLoader(t, vault); loader != "" {
		sources[loader] = loader
	}
	for path, source := range sources {
		content := must(os.ReadFile(source))(t)
		check(t, files.WriteHeader(&tar.Header{Name: path[1:], Mode: 0o755, Size: int64(len(content))}))
		must(files.Write(content))(t)
	}
	check(t, files.Close())
	image = must(mutate.AppendLayers(image, static.NewLayer(layer.Bytes(), types.OCIUncompressedLayer)))(t)
	archive := filepath.Join(dir, "vault.tar")
	check(t, tarball.WriteToFile(archive, must(name.NewTag("localhost/vault:real"))(t), image))
	return []string{filepath.Join(dir, "strongroom.tar"), archive}
}

// dynamicLoader returns the path of a binary's dynamic loader, or "" if there is none. The Vault binary from conda-forge
// needs a loader, although it uses no shared libraries.
func dynamicLoader(t *testing.T, binary string) string {
	file := must(elf.Open(binary))(t)
	defer file.Close()
	for _, segment := range file.Progs {
		if segment.Type == elf.PT_INTERP {
			return string(bytes.TrimRight(must(io.ReadAll(segment.Open()))(t), "\x00"))
		}
	}
	return ""
}

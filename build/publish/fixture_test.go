//go:build charts

package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/random"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/registrytest"
)

// As strings, these versions sort the other way around.
const (
	older = "0.1.9-dev.gffffffff"
	newer = "0.1.10-dev.g00000000.dirty5e6f7a"
)

// fixture is a real registry, and a user without logins.
type fixture struct {
	host, prefix string
	images       string // directory
	helmBinary   string
	stderr       strings.Builder // of the last run
}

func newFixture(t *testing.T, o registrytest.Options) *fixture {
	helmDir, err := kubetest.InstallHelm(t.Context(), t.Output())
	must(t, err)

	for _, name := range []string{"DOCKER_CONFIG", "HELM_CONFIG_HOME", "HELM_CACHE_HOME", "HELM_DATA_HOME"} {
		t.Setenv(name, t.TempDir())
	}
	t.Setenv("HELM_REGISTRY_CONFIG", "") // restores it after the test
	must(t, os.Unsetenv("HELM_REGISTRY_CONFIG"))

	// The owner's name must not make the images look like another product's.
	host := registrytest.Start(t, o)
	return &fixture{host: host, prefix: host + "/hashicorp-fan/vault", images: t.TempDir(), helmBinary: filepath.Join(helmDir, "helm")}
}

// build writes archives in the layout of build/image, with random contents. TestSingleNode publishes the real ones.
func (f *fixture) build(t *testing.T, version string) {
	for _, name := range []string{"strongroom", "strongroom-operator"} {
		var index v1.ImageIndex = empty.Index
		for _, arch := range []string{"amd64", "arm64"} {
			image, err := random.Image(64, 1)
			must(t, err)
			platform := &v1.Platform{OS: "linux", Architecture: arch}
			index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Platform: platform})
		}

		dir, err := layout.Write(t.TempDir(), empty.Index)
		must(t, err)
		must(t, dir.AppendIndex(index, layout.WithAnnotations(map[string]string{"org.opencontainers.image.ref.name": version})))

		archive := filepath.Join(f.images, name+"-"+version+".tar")
		must(t, exec.CommandContext(t.Context(), "tar", "-cf", archive, "-C", string(dir), "oci-layout", "index.json", "blobs").Run())
	}
}

func (f *fixture) publish(t *testing.T, version string, flags ...string) (references string, err error) {
	var stdout strings.Builder
	f.stderr.Reset()
	err = run(t.Context(), append([]string{"-version", version, "-registry", f.prefix, "-images", f.images}, flags...), &stdout, &f.stderr)
	return stdout.String(), err
}

func (f *fixture) release(t *testing.T, version string) (references string) {
	t.Helper()
	f.build(t, version)
	references, err := f.publish(t, version)
	must(t, err)
	return references
}

// deny puts a proxy before the registry, which responds with status to the requests that match.
func (f *fixture) deny(t *testing.T, status int, matches func(*http.Request) bool) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: f.host})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if matches(r) {
			w.WriteHeader(status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	f.prefix = server.Listener.Addr().String() + "/alice"
}

func (f *fixture) chart(name string) string { return "oci://" + f.prefix + "/charts/" + name }

func (f *fixture) tryHelm(t *testing.T, args ...string) (string, error) {
	out, err := exec.CommandContext(t.Context(), f.helmBinary, append(args, "--plain-http")...).CombinedOutput()
	return string(out), err
}

func (f *fixture) helm(t *testing.T, args ...string) string {
	t.Helper()
	out, err := f.tryHelm(t, args...)
	if err != nil {
		t.Fatalf("helm %s: %v\n%s", args, err, out)
	}
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func expectText(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("%q is missing from:\n%s", want, text)
	}
}

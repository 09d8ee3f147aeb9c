//go:build charts

package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/content/memory"
	"oras.land/oras-go/v2/registry/remote"

	"github.com/strongroom/strongroom/test/helpers/registrytest"
)

// pull downloads a whole artifact, and returns its manifest.
func (f *fixture) pull(t *testing.T, name, tag string) (string, error) {
	repository, err := remote.NewRepository(f.prefix + "/" + name)
	must(t, err)
	repository.PlainHTTP = true

	store := memory.New()
	root, err := oras.Copy(t.Context(), repository, tag, store, tag, oras.DefaultCopyOptions)
	if err != nil {
		return "", err
	}

	manifest, err := content.FetchAll(t.Context(), store, root)
	return string(manifest), err
}

func TestPublishedVersionsNeverChange(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	first := f.release(t, older)
	if again, err := f.publish(t, older); err != nil || again != first {
		t.Errorf("the first run pushed\n%sand the second\n%s%v", first, again, err)
	}

	index, err := f.pull(t, "strongroom-operator", older)
	must(t, err)
	expectText(t, index, "amd64")
	expectText(t, index, "arm64")

	f.build(t, older)
	_, err = f.publish(t, older)
	expectError(t, err, "different content")
	if after, err := f.pull(t, "strongroom-operator", older); after != index {
		t.Errorf("the image was replaced: %v", err)
	}

	for _, version := range []string{older + ".dirty123456", "0.1.9"} {
		f.build(t, version)
		_, err = f.publish(t, version)
		expectError(t, err, "which is newer")

		_, err = f.pull(t, "strongroom", version)
		expectError(t, err, "not found")
	}
}

func TestChartsWaitForImages(t *testing.T) {
	for _, method := range []string{http.MethodHead, http.MethodPut} {
		f := newFixture(t, registrytest.Options{})
		var repaired atomic.Bool
		proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: f.host})
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !repaired.Load() && r.Method == method && strings.HasSuffix(r.URL.Path, "/strongroom/manifests/1.2.3") {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			proxy.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		f.prefix = server.Listener.Addr().String() + "/alice"

		f.build(t, "1.2.3")
		_, err := f.publish(t, "1.2.3")
		expectError(t, err, "403")
		for _, name := range []string{"charts/vault", "charts/vault-secrets-operator"} {
			_, err = f.pull(t, name, "1.2.3")
			expectError(t, err, "not found")
		}

		repaired.Store(true)
		_, err = f.publish(t, "1.2.3")
		must(t, err)
		_, err = f.pull(t, "charts/vault", "1.2.3")
		must(t, err)
	}
}

func TestStoredLogins(t *testing.T) {
	login := registrytest.Options{User: "alice", Password: "a-long-registry-password"}
	f := newFixture(t, login)
	_, err := f.publish(t, older, "-check")
	expectError(t, err, "helm registry login "+f.host)

	f.helm(t, "registry", "login", f.host, "-u", login.User, "-p", login.Password)
	f.release(t, older)

	must(t, os.Rename(helmRegistryConfig(), filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json")))
	f.release(t, newer)
	expectText(t, f.helm(t, "show", "chart", f.chart("vault")), "appVersion: "+newer)
}

func TestInvalidInput(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	for _, prefix := range []string{"", f.host, f.host + "/Alice", "oci://" + f.prefix, f.prefix + ":tag", "user:password@" + f.prefix} {
		_, err := f.publish(t, older, "-registry", prefix)
		expectError(t, err, "HOST/OWNER")
	}

	for _, version := range []string{"", "latest", "v1.2.3", "1.2", "1.2.3+build"} {
		_, err := f.publish(t, version)
		expectError(t, err, "VERSION")
	}

	_, err := f.publish(t, older)
	expectError(t, err, "make image")
}

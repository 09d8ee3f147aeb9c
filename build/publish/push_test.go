//go:build charts

package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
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
	expectText(t, f.stderr.String(), "can be pulled without a login")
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
		f.deny(t, http.StatusForbidden, func(r *http.Request) bool {
			return !repaired.Load() && r.Method == method && strings.HasSuffix(r.URL.Path, "/strongroom/manifests/1.2.3")
		})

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

// As on Docker Hub.
func TestCheckNoticesThatNestedPathsAreDenied(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	f.deny(t, http.StatusUnauthorized, func(r *http.Request) bool { return strings.Contains(r.URL.Path, "/charts/") })

	_, err := f.publish(t, older, "-check")
	expectError(t, err, "nested paths")
}

// As on Quay.
func TestRepositoryIsUnreadableUntilItsFirstUpload(t *testing.T) {
	f := newFixture(t, registrytest.Options{})
	var created sync.Map
	f.deny(t, http.StatusUnauthorized, func(r *http.Request) bool {
		repository, _, _ := strings.Cut(r.URL.Path, "/blobs/")
		repository, _, _ = strings.Cut(repository, "/manifests/")
		repository, _, _ = strings.Cut(repository, "/tags/")
		if r.Method == http.MethodPost {
			created.Store(repository, true)
		}

		_, exists := created.Load(repository)
		return !exists && r.URL.Path != "/v2/"
	})

	f.release(t, older)
}

func TestChartsNameTheirRepository(t *testing.T) {
	t.Setenv("GIT_CONFIG_COUNT", "1")
	t.Setenv("GIT_CONFIG_KEY_0", "remote.origin.url")
	t.Setenv("GIT_CONFIG_VALUE_0", "git@github.com:alice/strongroom.git")
	f := newFixture(t, registrytest.Options{})
	f.release(t, "1.2.3")

	manifest, err := f.pull(t, "charts/vault", "1.2.3")
	must(t, err)
	expectText(t, manifest, `"org.opencontainers.image.source":"https://github.com/alice/strongroom"`)
}

func TestStoredLogins(t *testing.T) {
	login := registrytest.Options{User: "alice", Password: "a-long-registry-password"}
	f := newFixture(t, login)
	_, err := f.publish(t, older, "-check")
	expectError(t, err, "helm registry login "+f.host)

	f.helm(t, "registry", "login", f.host, "-u", login.User, "-p", login.Password)
	f.release(t, older)
	expectText(t, f.stderr.String(), "cannot be pulled without a login")
	expectText(t, f.stderr.String(), "\n  "+f.prefix+"/strongroom:"+older+"\n")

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

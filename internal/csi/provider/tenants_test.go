package provider

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"
	"sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/csi/volume"
)

// stubServer accepts every login. It passes other requests to hook, if set, before it returns a secret.
func stubServer(t *testing.T, hook http.HandlerFunc) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hook != nil && !strings.HasSuffix(r.URL.Path, "/login") {
			hook(w, r)
		}
		_, _ = io.WriteString(w, `{"auth":{"client_token":"t","lease_duration":3600},"data":{"key":"value"}}`)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func stubProvider(t *testing.T, address string) *Provider {
	p := New(Options{
		Defaults:   volume.Spec{Server: config.Server{Address: address}, Mount: "auth/jwt"},
		MaxVolumes: 4, Logger: hclog.NewNullLogger(), Versioner: &Versioner{},
	})
	t.Cleanup(func() { p.Run(t.Context()) }) // closes the volumes
	return p
}

func mountIn(t *testing.T, p *Provider, namespace, path string, parameters map[string]string) error {
	all := map[string]string{
		"csi.storage.k8s.io/pod.name": "app", "csi.storage.k8s.io/pod.namespace": namespace, "csi.storage.k8s.io/pod.uid": "u",
		"csi.storage.k8s.io/serviceAccount.name": "app", "csi.storage.k8s.io/serviceAccount.tokens": `{"":{"token":"jwt"}}`,
		"roleName": "app", "secretPath": "kv/app",
	}
	maps.Copy(all, parameters)
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}

	_, err = p.Mount(t.Context(), &v1alpha1.MountRequest{Attributes: string(text), TargetPath: path})
	return err
}

func TestClassCannotUseTheFilesOfPods(t *testing.T) {
	root := t.TempDir()
	target := root + "/pods/mine/volumes/kubernetes.io~csi/v/mount"
	err := errors.Join(os.MkdirAll(target, 0o700), os.Mkdir(root+"/pods/other", 0o700),
		os.WriteFile(root+"/pods/other/key", nil, 0o600), os.WriteFile(root+"/mounted", nil, 0o600),
		os.Symlink(root+"/pods/other", root+"/shortcut"), os.Symlink(root+"/mounted", root+"/pods/mine/link"))
	if err != nil {
		t.Fatal(err)
	}

	p := stubProvider(t, stubServer(t, nil))
	for _, path := range []string{"/pods/other/key", "/pods/other/absent", "/shortcut/key", "/shortcut/../other/key", "/pods/mine/link", ""} {
		for parameter, scheme := range map[string]string{
			"vaultAddress": "unix://", "vaultCACertPath": "", "vaultCADirectory": "", "vaultTLSClientCertPath": "", "vaultTLSClientKeyPath": "",
		} {
			parameters := map[string]string{"vaultTLSClientCertPath": root + "/mounted", "vaultTLSClientKeyPath": root + "/mounted"}
			parameters[parameter] = scheme + root + path
			if err := mountIn(t, p, "a", target, parameters); !strings.Contains(fmt.Sprint(err), parameter+": "+errForbiddenPath.Error()) {
				t.Errorf("%s %s: %v", parameter, path, err)
			}
		}
	}
	if err := checkPaths(config.Server{CACert: root + "/mounted"}, config.Server{}, target); err != nil {
		t.Errorf("a file that the administrator mounted: %v", err)
	}
}

func TestProvidersHeadersStayWithItsServer(t *testing.T) {
	t.Setenv("VAULT_HEADERS", `{"X-Gateway":"key"}`)
	expecting := func(want string) string {
		return stubServer(t, func(_ http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("X-Gateway"); got != want {
				t.Errorf("the header is %q, want %q", got, want)
			}
		})
	}

	own := expecting("key")
	p := stubProvider(t, own)
	for _, address := range []string{"", own + "/", expecting("")} {
		if err := mountIn(t, p, "a", t.TempDir(), map[string]string{"vaultAddress": address}); err != nil {
			t.Error(err)
		}
	}
}

func TestErrorsQuoteNoOtherService(t *testing.T) {
	other := stubServer(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "private page", http.StatusBadRequest) })
	err := mountIn(t, stubProvider(t, stubServer(t, nil)), "a", t.TempDir(), map[string]string{"vaultAddress": other})
	if err == nil || strings.Contains(err.Error(), "private page") {
		t.Errorf("got %v", err)
	}
}

func TestOneNamespaceCannotFillTheCache(t *testing.T) {
	p := stubProvider(t, stubServer(t, nil))
	for namespace := range strings.SplitSeq("aaaaabbba", "") {
		if err := mountIn(t, p, namespace, t.TempDir(), nil); err != nil {
			t.Fatal(err)
		}
	}

	cached := map[string]int{}
	for _, v := range p.volumes {
		cached[v.namespace]++
	}
	if cached["a"] != 2 || cached["b"] != 2 {
		t.Errorf("cached volumes: %v", cached)
	}
}

func TestSlowRevocationDelaysNoOtherNamespace(t *testing.T) {
	var arrived atomic.Int32
	both := make(chan struct{})
	p := stubProvider(t, stubServer(t, func(_ http.ResponseWriter, r *http.Request) {
		if filepath.Base(r.URL.Path) != "revoke-self" {
			return
		}

		_, _ = io.Copy(io.Discard, r.Body)
		if arrived.Add(1) == 2 {
			close(both)
		}
		select {
		case <-both:
		case <-r.Context().Done():
			t.Error("one revocation timed out before the other began")
		}
	}))
	for _, namespace := range []string{"a", "b"} {
		path := t.TempDir()
		if err := errors.Join(mountIn(t, p, namespace, path, nil), os.Remove(path)); err != nil {
			t.Fatal(err)
		}
	}

	p.sweep()
	if n := arrived.Load(); n != 2 {
		t.Errorf("%d revocations", n)
	}
}

package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

type object = map[string]any

const listPods = `{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}`

// shared is the one control plane of this package's tests.
var shared struct {
	*kubetest.ControlPlane
	dir       string
	admin     string // a token of cluster-admin
	transport *http.Transport
	serial    atomic.Int64
}

func TestMain(m *testing.M) {
	var err error
	if shared.dir, err = os.MkdirTemp("", "kubernetes-engine"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(shared.dir)
	m.Run()
	if shared.ControlPlane != nil {
		shared.Stop()
	}
}

// startShared starts the control plane for the first test that needs it.
var startShared = sync.OnceValue(func() (err error) {
	if shared.ControlPlane, err = kubetest.Start(context.Background(), shared.dir); err != nil {
		return err
	}
	for _, args := range []string{"create serviceaccount admin", "create clusterrolebinding tests --clusterrole=cluster-admin --serviceaccount=default:admin", "create token admin --duration=24h"} {
		out, err := shared.Kubectl(context.Background(), strings.Fields(args)...).Output()
		if err != nil {
			return fmt.Errorf("kubectl %s: %w", args, err)
		}
		shared.admin = strings.TrimSpace(string(out))
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(shared.CA)
	shared.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	return nil
})

// fixture is a mounted engine with a namespace of its own. It reaches the API server through a proxy.
type fixture struct {
	*enginetest.Mounted
	t         *testing.T
	namespace string
	proxy     *httptest.Server
	pod       kube.Pod
	skew      time.Duration // added to the engine's clock

	mu       sync.Mutex
	hook     func(w http.ResponseWriter, r *http.Request, forward http.Handler)
	requests []string
}

func newFixture(t *testing.T) *fixture {
	kubetest.SkipIfShort(t)
	if err := startShared(); err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t, namespace: fmt.Sprint("test-", shared.serial.Add(1))}
	target, _ := url.Parse(shared.URL)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.Transport = shared.transport
	f.proxy = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		hook := f.hook
		f.requests = append(f.requests, r.Method+" "+r.URL.Path)
		f.mu.Unlock()
		if hook == nil {
			forward.ServeHTTP(w, r)
		} else {
			hook(w, r, forward)
		}
	}))
	t.Cleanup(f.proxy.Close)
	dir := t.TempDir()
	f.pod = kube.Pod{TokenFile: filepath.Join(dir, "token"), CAFile: filepath.Join(dir, "ca.crt"), Getenv: func(string) string { return "" }}
	f.Mounted = enginetest.New(t, storage.NewMem(), "kubernetes/", f.factory, nil)
	f.admin("POST", "/api/v1/namespaces", `{"metadata":{"name":%q}}`, f.namespace)
	f.must("config", f.config())
	return f
}

func (f *fixture) factory(engine.Env) (engine.Engine, error) {
	b := newBackend(f.pod)
	b.now = func() time.Time { return time.Now().Add(f.skew) }
	return b, nil
}

// restart replaces the engine, as a failover does.
func (f *fixture) restart() { f.Mounted = enginetest.New(f.t, f.Store, "kubernetes/", f.factory, nil) }

func (f *fixture) proxyCA() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.proxy.Certificate().Raw}))
}

func (f *fixture) config() object {
	return object{"kubernetes_host": f.proxy.URL, "kubernetes_ca_cert": f.proxyCA(), "service_account_jwt": shared.admin}
}

// intercept has hook serve the engine's requests from now on; nil forwards them. It returns the requests since its last call.
func (f *fixture) intercept(hook func(w http.ResponseWriter, r *http.Request, forward http.Handler)) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	seen := f.requests
	f.hook, f.requests = hook, nil
	return seen
}

func (f *fixture) must(path string, body object) *engine.Response {
	f.t.Helper()
	resp, err := f.Do(engine.Update, path, body)
	if err != nil {
		f.t.Fatalf("%s: %v", path, err)
	}
	return resp
}

func (f *fixture) fails(path string, body object, kind engine.Kind, text string) *engine.Response {
	f.t.Helper()
	resp, err := f.Do(engine.Update, path, body)
	f.wantError(err, kind, text)
	return resp
}

func (f *fixture) wantError(err error, kind engine.Kind, text string) {
	f.t.Helper()
	if err == nil || engine.KindOf(err) != kind || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), shared.admin[:100]) {
		f.t.Fatalf("got %v (kind %d), want kind %d with %q", err, engine.KindOf(err), kind, text)
	}
}

// role writes the role r anew, for the fixture's namespace. Its objects are named after that namespace.
func (f *fixture) role(params object) {
	f.t.Helper()
	if _, err := f.Do(engine.Delete, "roles/r", nil); err != nil {
		f.t.Fatal(err)
	}
	params[namespacesParam], params["name_template"] = f.namespace, f.namespace
	f.must("roles/r", params)
}

func (f *fixture) revoke(resp *engine.Response) {
	f.t.Helper()
	if err := f.Revoke(resp.Lease.Revoke); err != nil {
		f.t.Fatal(err)
	}
}

// call sends a request to the API server itself.
func (f *fixture) call(token, method, path, body string) (status int, response []byte) {
	req, _ := http.NewRequest(method, shared.URL+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := shared.transport.RoundTrip(req)
	if err != nil {
		f.t.Error(err)
		return 0, nil
	}
	defer resp.Body.Close()
	response, _ = io.ReadAll(resp.Body)
	return resp.StatusCode, response
}

func (f *fixture) admin(method, path, body string, args ...any) []byte {
	f.t.Helper()
	status, response := f.call(shared.admin, method, path, fmt.Sprintf(body, args...))
	if status >= 300 {
		f.t.Errorf("%s %s: %s", method, path, response)
	}
	return response
}

func (f *fixture) accounts() string { return "/api/v1/namespaces/" + f.namespace + "/serviceaccounts" }

func (f *fixture) apply(manifest string) {
	f.t.Helper()
	cmd := shared.Kubectl(f.t.Context(), "apply", "--validate=false", "-f-")
	cmd.Stdin = strings.NewReader(manifest)
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("%v: %s", err, out)
	}
}

// existing returns the objects of that name, by kind.
func (f *fixture) existing(name string) map[string]*kube.Metadata {
	f.t.Helper()
	client := kube.New(kube.Config{URL: shared.URL, Token: func() (string, error) { return shared.admin, nil }, RoundTrip: func() http.RoundTripper { return shared.transport }})
	found := map[string]*kube.Metadata{}
	for _, kind := range []string{kube.ServiceAccount, kube.Role, kube.ClusterRole, kube.RoleBinding, kube.ClusterRoleBinding} {
		if m, err := client.Get(f.t.Context(), kube.NewRef(kind, f.namespace, name)); err != nil {
			f.t.Fatal(err)
		} else if m != nil {
			found[kind] = m
		}
	}
	return found
}

func (f *fixture) wantObjects(kinds ...string) {
	f.t.Helper()
	got := f.existing(f.namespace)
	if len(got) != len(kinds) || slices.ContainsFunc(kinds, func(kind string) bool { return got[kind] == nil }) {
		f.t.Fatalf("the cluster has %v, want %v", got, kinds)
	}
}

// awaitPods waits until token gets that status for the pods of a namespace.
func (f *fixture) awaitPods(token, namespace string, want int) {
	f.t.Helper()
	poll.Until(f.t, fmt.Sprint("the pods of ", namespace, " give ", want), func() bool {
		status, _ := f.call(token, "GET", "/api/v1/namespaces/"+namespace+"/pods", "")
		return status == want
	})
}

func tokenOf(resp *engine.Response) string { return resp.Data.(*Credentials).Token }

func toJSON(v any) string {
	b, _ := json.Marshal(v) // the tests' values always encode
	return string(b)
}

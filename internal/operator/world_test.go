package operator_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/strongroom/strongroom/internal/operator"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/internal/operator/vaulttest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

const (
	// canary is in every value of a secret here; it must never be seen in a log, an event or a status.
	canary = "s3cr3t-"
	// serverName is what manifests call the server.
	serverName = "vault.vault:8200"
)

// TestMain has more tests run side by side than there are cores, as go test would: most of them wait most of the time.
func TestMain(m *testing.M) {
	testenv.Reset()
	flag.Parse()
	chosen := false
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f.Name == "test.parallel" })
	if !chosen {
		if err := flag.Set("test.parallel", "8"); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// world is an operator between a control plane and a server. The operator has the rights of config/rbac and no others.
type world struct {
	*plane
	vault *vaulttest.Server // nil: a real server is there
	host  string            // HOST:PORT that resources call the server
	net   *network
	logs  *log

	user       string   // that the operator is to the API server
	namespaces []string // that it watches; none: all
	reportAs   string   // what it is told that the cluster is called
	configs    bool     // it serves VaultPolicy, VaultAuthRole and VaultConfig
	// wrap changes the operator's way to the API server from the next start on; may be nil.
	wrap func(http.RoundTripper) http.RoundTripper
	stop func()
}

// log is a buffer that many write to.
type log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// network is where an operator finds servers.
type network struct {
	mu    sync.Mutex
	hosts map[string]host // by the HOST:PORT that resources name
}

type host struct {
	address string           // HOST:PORT
	front   *httptest.Server // nil: not one of ours
	down    bool
}

func (n *network) dial(ctx context.Context, kind, address string) (net.Conn, error) {
	at := n.find(address)
	if at.down {
		return nil, &net.OpError{Op: "dial", Net: kind, Err: syscall.ECONNREFUSED}
	}
	instead := make(map[string]string)
	if at.address != "" {
		instead[address] = at.address
	}
	return vaultclient.Redirect(instead)(ctx, kind, address)
}

func (n *network) find(name string) host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hosts[name]
}

func (n *network) set(name string, at host) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hosts[name] = at
}

// serve has a handler answer for a name until t ends.
func (n *network) serve(t *testing.T, name string, handler http.Handler) {
	front := httptest.NewServer(handler)
	t.Cleanup(front.Close)
	n.set(name, host{address: front.Listener.Addr().String(), front: front})
}

// newWorld starts an operator for some namespaces of a control plane, or all, with a fake Vault.
func newWorld(t *testing.T, p *plane, namespaces ...string) *world {
	t.Helper()
	w := prepareWorld(p, namespaces...)
	w.fake(t)
	w.begin(t)
	return w
}

// prepareWorld is a world whose server and operator are yet to come.
func prepareWorld(p *plane, namespaces ...string) *world {
	return &world{plane: p, host: serverName, net: &network{hosts: make(map[string]host)}, logs: &log{}, user: "operator", namespaces: namespaces}
}

// fake puts a fake Vault where resources look for the server.
func (w *world) fake(t *testing.T) {
	t.Helper()
	w.vault = vaulttest.New()
	w.net.serve(t, w.host, w.vault)
	vault := w.vault
	t.Cleanup(func() {
		if n := vault.Count("sys/kubernetes/report"); n > 0 {
			t.Errorf("the operator reports without having been told to: %d requests", n)
		}
	})
}

// with is the same operator, for a part that needs a server of its own: others must not see what it does to that.
func (w *world) with(t *testing.T, name string) *world {
	t.Helper()
	other := *w
	other.host = name + ".vault:8200"
	other.fake(t)
	return &other
}

// begin starts the operator until t ends.
func (w *world) begin(t *testing.T) {
	t.Helper()
	w.start(t)
	t.Cleanup(func() { w.stop() })
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the operator's log:\n%s", w.logs)
		}
	})
}

// start starts the operator; stop ends it.
func (w *world) start(t *testing.T) {
	t.Helper()
	w.stop = w.replica(t, func(o *operator.Options) { o.ReportAs, o.ConfigResources = w.reportAs, w.configs }, nil)
}

// replica starts an operator. While cut is true, the API server does not answer it, and its end with an error is no fault.
func (w *world) replica(t *testing.T, change func(*operator.Options), cut *atomic.Bool) (stop func()) {
	t.Helper()
	config := rest.CopyConfig(w.config)
	config.Impersonate = rest.ImpersonationConfig{UserName: w.user, Groups: []string{"system:authenticated"}}
	if cut != nil {
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return cable{next, cut} })
	}
	if w.wrap != nil {
		config.Wrap(w.wrap)
	}
	ctx, cancel := context.WithCancel(context.Background())
	logger := logr.FromSlogHandler(slog.NewTextHandler(w.logs, &slog.HandlerOptions{Level: slog.LevelDebug}))
	ctrl.SetLogger(logger)
	options := operator.Options{Logger: logger, Namespaces: w.namespaces, Dial: w.net.dial}
	change(&options)
	mgr, err := operator.New(ctx, config, options)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- mgr.Start(ctx) }()
	var once sync.Once
	return func() {
		once.Do(func() {
			cancel()
			if err := <-done; err != nil && (cut == nil || !cut.Load()) {
				t.Errorf("the operator ends with %v", err)
			}
		})
	}
}

// cable is a connection that can be cut.
type cable struct {
	next http.RoundTripper
	cut  *atomic.Bool
}

func (c cable) RoundTrip(request *http.Request) (*http.Response, error) {
	if c.cut.Load() {
		return nil, errors.New("cut")
	}
	return c.next.RoundTrip(request)
}

// setDown takes the server off the network, or brings it back.
func (w *world) setDown(down bool) {
	at := w.net.find(w.host)
	at.down = down
	w.net.set(w.host, at)
	if down {
		at.front.CloseClientConnections()
	}
}

// namespace makes a namespace with its default service account, and a role of the server for that account.
func (w *world) namespace(t *testing.T, name string, paths ...string) {
	t.Helper()
	w.create(t, name)
	w.vault.Auth.SetRole(name, vaulttest.Role{Namespace: name, Account: "default", Paths: paths})
}

// withAuth makes a namespace with a VaultAuth named auth for paths of the server.
func (w *world) withAuth(t *testing.T, name string, paths ...string) {
	t.Helper()
	w.namespace(t, name, paths...)
	w.apply(t, resource("VaultConnection", name, "default", "{address: 'http://vault.vault:8200'}")+"---\n"+
		resource("VaultAuth", name, "auth", "{method: kubernetes, mount: kubernetes, vaultConnectionRef: default, kubernetes: {role: "+name+", serviceAccount: default}}"))
}

// apply applies manifests, which find the server wherever this world has it.
func (w *world) apply(t *testing.T, manifests string) {
	t.Helper()
	apply(t, w.kube, strings.ReplaceAll(manifests, serverName, w.host))
}

// manifest is a VaultSecret of namespace that reads path every second into the Secret target; the two changes are
// appended to its spec and to its target.
func manifest(namespace, name, path, spec, target string) string {
	return fmt.Sprintf(`
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata: {name: %[2]s, namespace: %[1]s}
spec:
  refreshAfter: 1s
  source: {kv: {path: %[3]s}}
  %[4]s
  target:
    name: %[2]s
    %[5]s
`, namespace, name, path, spec, target)
}

// resource is a manifest of a kind with a spec in one line.
func resource(kind, namespace, name, spec string) string {
	return fmt.Sprintf("apiVersion: secrets.hashicorp.com/v1beta1\nkind: %s\nmetadata: {name: %s, namespace: %s}\nspec: %s\n", kind, name, namespace, spec)
}

// inline is the login that a manifest's spec spells out.
func inline(role string) string {
	return fmt.Sprintf("vault: {address: 'http://vault.vault:8200', auth: {kubernetes: {role: %s}}}", role)
}

// testNothingIsTold looks for values and tokens where none may be: in the operator's log, and in the events and resources of
// the namespaces that it watches.
func (w *world) testNothingIsTold(t *testing.T) {
	t.Helper()
	texts := map[string]string{"log": w.logs.String()}
	scopes := [][]string{{"-A"}}
	if len(w.namespaces) > 0 {
		scopes = nil
		for _, namespace := range w.namespaces {
			scopes = append(scopes, []string{"-n", namespace})
		}
	}
	for _, scope := range scopes {
		for _, kind := range []string{"events", "vault"} {
			texts[kind+" "+strings.Join(scope, " ")] = w.kubectl(t, "", append([]string{"get", kind, "-o", "yaml"}, scope...)...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		text := texts[name]
		if at := strings.Index(text, canary); at >= 0 {
			t.Errorf("a value is in: %s: %.200s", name, text[max(0, at-100):])
		}
		if strings.Contains(text, "hvs.") {
			t.Errorf("a token is in: %s", name)
		}
	}
}

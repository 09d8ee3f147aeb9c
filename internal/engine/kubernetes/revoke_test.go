package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/kube"
)

// failAt makes the nth request with that method fail. If it arrives, only its response is lost.
func (f *fixture) failAt(method string, n int64, arrives bool) {
	var count atomic.Int64
	f.intercept(func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if r.Method != method || count.Add(1) != n {
			forward.ServeHTTP(w, r)
			return
		}
		if arrives {
			forward.ServeHTTP(httptest.NewRecorder(), r)
		}
		w.WriteHeader(http.StatusBadGateway)
	})
}

// The engine stops before or after each create, and each delete. Another instance, which has only the lease, leaves nothing behind.
func TestCrashAtEveryStep(t *testing.T) {
	f := newFixture(t)
	for _, roleType := range []string{kube.Role, kube.ClusterRole} {
		f.role(object{"generated_role_rules": listPods, "kubernetes_role_type": roleType, "allow_cluster_role_binding": true})
		request := object{"cluster_role_binding": roleType == kube.ClusterRole}
		for step := range int64(8) {
			f.failAt("POST", step/2+1, step%2 == 1)
			resp := f.fails("creds/r", request, engine.Upstream, "status 502")
			if got, want := len(f.existing(f.namespace)), min(int(step+1)/2, 3); got != want {
				t.Fatalf("step %d: %d objects, want %d", step, got, want)
			}
			f.restart()
			f.skew += 2 * time.Minute
			f.revoke(resp)
			f.wantObjects()
		}
		for step := range int64(6) {
			resp := f.must("creds/r", request)
			f.failAt("DELETE", step/2+1, step%2 == 1)
			f.wantError(f.Revoke(resp.Lease.Revoke), engine.Upstream, "status 502")
			f.restart()
			f.skew += 2 * time.Minute
			f.revoke(resp)
			f.wantObjects()
		}
	}
}

// A create is delayed until after the first revocation. The lease must outlast it, on the same node and on another.
func TestLateCreate(t *testing.T) {
	for _, failover := range []bool{false, true} {
		f := newFixture(t)
		f.role(object{"generated_role_rules": listPods})
		late := make(chan [2]string, 1)
		f.intercept(func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
			if r.Method != "POST" {
				forward.ServeHTTP(w, r)
				return
			}
			body, _ := io.ReadAll(r.Body)
			late <- [2]string{r.URL.Path, string(body)}
			panic(http.ErrAbortHandler)
		})
		resp := f.fails("creds/r", nil, engine.Upstream, "cannot query the Kubernetes API server")
		if failover {
			f.restart()
		}
		start := time.Now()
		f.Engine.(*backend).now = func() time.Time { return start.Add(f.skew) }
		f.wantError(f.Revoke(resp.Lease.Revoke), engine.Unavailable, "may still be creating")
		create := <-late
		f.admin("POST", create[0], "%s", create[1])
		f.skew = 2 * time.Minute
		f.revoke(resp)
		f.wantObjects()
	}
}

// A node that wakes after its deadline creates nothing: another node may have revoked the lease by then.
func TestPausedNodeCreatesNothing(t *testing.T) {
	f := newFixture(t)
	f.role(object{"generated_role_rules": listPods})
	now := time.Now()
	f.Engine.(*backend).now = func() time.Time { now = now.Add(time.Minute); return now }
	f.fails("creds/r", nil, engine.Unavailable, "took too long")
	f.wantObjects()
}

func TestOthersObjectsStay(t *testing.T) {
	f := newFixture(t)
	f.role(object{"kubernetes_role_name": "reader"})
	account := f.accounts() + "/" + f.namespace
	createOther := func() { f.admin("POST", f.accounts(), `{"metadata":{"name":%q}}`, f.namespace) }
	before := func(method string, do func()) {
		f.intercept(func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
			if r.Method == method && strings.HasPrefix(r.URL.Path, f.accounts()) {
				do()
			}
			forward.ServeHTTP(w, r)
		})
	}

	// The name is taken between the check and the create. The other account must never be bound.
	before("POST", createOther)
	f.revoke(f.fails("creds/r", nil, engine.Upstream, "already exists"))
	f.wantObjects(kube.ServiceAccount)

	_, err := f.Do(engine.Update, "creds/r", nil)
	if _, nothing := errors.AsType[engine.NothingDone](err); !nothing || engine.KindOf(err) != engine.Invalid {
		t.Errorf("with a name that is taken: %v", err)
	}
	f.admin("DELETE", account, "")

	// The account is replaced between the read and the delete.
	before("DELETE", func() { f.admin("DELETE", account, ""); createOther() })
	first := f.must("creds/r", nil)
	f.revoke(first)
	f.wantObjects(kube.ServiceAccount)
	f.admin("DELETE", account, "")

	// A later lease has the same name.
	f.intercept(nil)
	f.must("creds/r", nil)
	f.revoke(first)
	f.wantObjects(kube.ServiceAccount, kube.RoleBinding)
}

func TestRevokeAfterConfigChange(t *testing.T) {
	f := newFixture(t)
	f.role(object{"generated_role_rules": listPods})
	resp := f.must("creds/r", nil)

	// Another cluster, which lacks the namespace: first at the same address with another CA, then at another address.
	f.intercept(func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		r.URL.Path = strings.ReplaceAll(r.URL.Path, f.namespace, "missing")
		forward.ServeHTTP(w, r)
	})
	f.must("config", object{"kubernetes_ca_cert": f.proxyCA() + string(shared.CA)})
	f.wantError(f.Revoke(resp.Lease.Revoke), engine.Upstream, "Point the config at "+f.proxy.URL)
	other := newFixture(t)
	other.intercept(f.hook)
	f.must("config", other.config())
	f.wantError(f.Revoke(resp.Lease.Revoke), engine.Upstream, "Point the config at "+f.proxy.URL)

	f.must("config", f.config())
	f.intercept(func(w http.ResponseWriter, r *http.Request, _ http.Handler) { http.NotFound(w, r) })
	f.wantError(f.Revoke(resp.Lease.Revoke), engine.Upstream, "status 404")
	if _, err := f.Do(engine.Delete, "config", nil); err != nil {
		t.Fatal(err)
	}
	f.wantError(f.Revoke(resp.Lease.Revoke), engine.Invalid, "not configured")

	// The same cluster at another address.
	f.must("config", object{"kubernetes_host": shared.URL, "kubernetes_ca_cert": string(shared.CA), "service_account_jwt": shared.admin})
	f.revoke(resp)
	f.wantObjects()
}

func TestFailingAPIServer(t *testing.T) {
	f := newFixture(t)
	f.role(object{"generated_role_rules": listPods})
	f.intercept(func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, `{"kind":"Status","message":%q}`, r.Header.Get("Authorization"))
	})
	f.fails("creds/r", nil, engine.Upstream, "does not allow the engine to get the Role")
	f.intercept(func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() })
	f.Engine.(*backend).timeout = 100 * time.Millisecond
	f.fails("creds/r", nil, engine.Upstream, "the request timed out")
}

//go:build services

package operator_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/cli/kubectl"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// eventCutter is a proxy that can end event streams, and refuse new ones.
type eventCutter struct {
	next    http.Handler
	streams atomic.Pointer[context.Context] // event streams end with it
}

// allow lets event streams through until cut is called.
func (c *eventCutter) allow(t *testing.T) (cut func()) {
	ctx, cut := context.WithCancel(t.Context())
	c.streams.Store(&ctx)
	return cut
}

func (c *eventCutter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/v1/sys/events/") {
		ctx := *c.streams.Load()
		if ctx.Err() != nil {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		r = r.WithContext(ctx)
	}
	c.next.ServeHTTP(w, r)
}

// A static role's Secret follows a manual rotation: by an event, after a lost subscription, and by kubectl strongroom sync.
// Neither its rotation period nor its refreshAfter comes to pass here.
func testManualRotation(t *testing.T, shared *world, r *realServer) {
	const namespace, name = "engines", "manual"
	pg := pgtest.StaticRole(t, name, r.writer(t))
	proxy := &eventCutter{next: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.address})}
	cut := proxy.allow(t)
	w := *shared
	w.host = net.JoinHostPort("manual.vault", "8200")
	w.net.serve(t, w.host, proxy)
	w.apply(t, resource("VaultConnection", namespace, name, "{address: 'http://vault.vault:8200'}"))
	w.apply(t, resource("VaultAuth", namespace, name, "{vaultConnectionRef: manual, kubernetes: {role: engines}}"))
	w.apply(t, resource("VaultDynamicSecret", namespace, name,
		"{vaultAuthRef: manual, mount: manual, path: static-creds/app, allowStaticCreds: true, refreshAfter: 12h, destination: {name: manual, create: true}}"))
	updates := func(want string) {
		t.Helper()
		poll.Within(t, 2*limit, func() error {
			vds := &v1beta1.VaultDynamicSecret{}
			if w.status(t, vds, namespace, name, v1beta1.ReasonValid); vds.Status.Updates != want {
				return errors.New("status.updates is " + vds.Status.Updates)
			}
			return nil
		})
	}
	works := func(secret *corev1.Secret) string {
		if pg.Login("app", string(secret.Data["password"])) != nil {
			return "the database refuses the Secret's password"
		}
		return ""
	}
	updates(v1beta1.UpdatesEvents)
	for range 2 {
		r.write(t, "manual/rotate-role/app", nil)
		w.eventuallyHolds(t, namespace, name, works)
	}

	cut()
	updates(v1beta1.UpdatesPolling)
	r.write(t, "manual/rotate-role/app", nil)
	var out bytes.Buffer
	args := []string{"sync", "vaultdynamicsecret/" + name, "--kubeconfig", w.cp.Kubeconfig, "-n", namespace}
	if code := kubectl.Main(t.Context(), args, kubectl.IO{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}); code != 0 {
		t.Fatalf("kubectl strongroom sync: exit code %d: %s", code, &out)
	}
	if secret, err := w.secret(namespace, name); err != nil || works(secret) != "" {
		t.Errorf("the Secret has the old password after kubectl strongroom sync: %v", err)
	}

	r.write(t, "manual/rotate-role/app", nil)
	defer proxy.allow(t)()
	w.eventuallyHolds(t, namespace, name, works)
	updates(v1beta1.UpdatesEvents)
}

// The Secret of a static LDAP role follows a manual rotation by its event.
func testLDAPRotation(t *testing.T, w *world, r *realServer) {
	const namespace, name = "engines", "ldap"
	directory, dn := ldaptest.StaticRole(t, name, r.writer(t))
	w.apply(t, resource("VaultDynamicSecret", namespace, name,
		"{vaultAuthRef: auth, mount: ldap, path: static-cred/team/ada, allowStaticCreds: true, refreshAfter: 12h, destination: {name: ldap, create: true}}"))
	for range 3 {
		r.write(t, "ldap/rotate-role/team/ada", nil)
		w.eventuallyHolds(t, namespace, name, func(secret *corev1.Secret) string {
			if directory.Login(dn, string(secret.Data["password"])) != nil {
				return "the directory refuses the Secret's password"
			}
			return ""
		})
	}
}

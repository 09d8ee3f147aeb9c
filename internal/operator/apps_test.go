package operator_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/eventstream"
	"github.com/strongroom/strongroom/internal/operator"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// appsWorld has the operator and a release called safe in the namespace servers, and the tenants store, store-2 and brief.
type appsWorld struct {
	*world
	server *realServer
}

func testAppsRole(t *testing.T, p *plane) {
	w := appsWorld{prepareWorld(p, "servers", "store", "store-2", "brief"), newRealServer(t, p)}
	for _, namespace := range w.namespaces {
		w.server.tenant(t, p, namespace)
		w.put(t, namespace, "1")
	}
	w.serveTLS(t)
	t.Cleanup(w.replica(t, func(o *operator.Options) {
		o.AppsRole = true
		o.ConfigResources = true
		o.OperatorNamespace = "servers"
		o.ServerTLS = types.NamespacedName{Namespace: "servers", Name: "certificate"}
	}, nil))

	t.Run("without the role", w.testMissingRole)
	w.applyExample(t)
	t.Run("own folder only", w.testOwnFolder)
	t.Run("events", w.testOwnEvents)
	t.Run("a token's life", w.testTokenLife)
	t.Run("logins at the maximum TTL", w.testMaxTTL)
	t.Run("audience", w.testAudience)
	t.Run("defaults take precedence", w.testDefaults)
	w.testNothingIsTold(t)
}

// serveTLS puts a proxy in front of the server, and its certificate in a Secret.
func (w appsWorld) serveTLS(t *testing.T) {
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"localhost", "*.servers", "safe-standby.servers", "safe.servers", "safe.servers.svc"}
	template := &x509.Certificate{DNSNames: names, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	w.plain(t, "servers", "certificate", map[string]string{"tls.crt": cert, "ca.crt": cert})

	front := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: w.server.address}))
	front.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	front.StartTLS()
	t.Cleanup(front.Close)
	for _, name := range []string{"safe.servers", "safe.servers.svc", "safe.servers.svc.tenant.test"} {
		w.net.set(name+":8200", host{address: front.Listener.Addr().String()})
	}
	w.net.set(w.host, host{address: w.server.address})
}

func (w appsWorld) put(t *testing.T, namespace, value string) {
	w.server.write(t, "secret/data/apps/"+namespace+"/db", map[string]any{"data": map[string]any{namespace: canary + value}})
}

// request applies a VaultSecret for the secret of the namespace owner.
func (w appsWorld) request(t *testing.T, namespace, name, owner, login string) {
	w.apply(t, strings.Replace(manifest(namespace, name, "secret/apps/"+owner+"/db", login, ""), "  refreshAfter: 1s\n", "", 1))
}

func (w appsWorld) applyExample(t *testing.T) {
	example, err := os.ReadFile("../../examples/apps-role.yaml")
	if err != nil {
		t.Fatal(err)
	}

	w.server.write(t, "sys/policies/acl/all", map[string]any{"policy": `path "*" { capabilities = ["create", "read", "update"] }`})
	w.server.write(t, "auth/kubernetes/role/servers", map[string]any{"token_policies": "all"})
	configWorld(w).addLogin(t, "servers", "platform", "http://safe.servers:8200")
	w.apply(t, strings.ReplaceAll(string(example), "namespace: vault", "namespace: servers"))
	w.status(t, &v1beta1.VaultPolicy{}, "servers", "strongroom-apps", "Valid")
	w.status(t, &v1beta1.VaultAuthRole{}, "servers", "apps", "Valid")
}

func (w appsWorld) testMissingRole(t *testing.T) {
	w.request(t, "store", "db", "store", "")
	w.secretStatus(t, "store", "db", "LoginFailed", "-apps-role")

	// An unrelated role of that name must not accept the login.
	w.server.write(t, "auth/kubernetes/role/apps", map[string]any{"bound_service_account_names": "*", "bound_service_account_namespaces": "*"})
	w.request(t, "store-2", "db", "store-2", "")
	w.secretStatus(t, "store-2", "db", "LoginFailed", "HTTP 403", "-apps-role")
}

func (w appsWorld) testOwnFolder(t *testing.T) {
	for own, other := range map[string]string{"store": "store-2", "store-2": "store"} {
		w.holds(t, own, "db", map[string]string{own: canary + "1"})
		w.request(t, own, "other", other, "")
		w.secretStatus(t, own, "other", "PermissionDenied", "below secret/apps/"+own+"/")
		w.gone(t, own, "other")
	}

	for name, status := range map[string]string{"store": "Valid", "store-2": "PermissionDenied"} {
		w.apply(t, resource("VaultSecret", "store", name, "{sources: [{find: {path: secret/apps/"+name+"}}], target: {name: "+name+"}}"))
		w.secretStatus(t, "store", name, status)
	}

	w.apply(t, resource("VaultStaticSecret", "store", "static", "{mount: secret, type: kv-v2, path: apps/store/db, destination: {name: static, create: true}}"))
	w.status(t, &v1beta1.VaultStaticSecret{}, "store", "static", "Valid")
	w.request(t, "store", "account", "store-2", "serviceAccount: store-2/default")
	w.secretStatus(t, "store", "account", "InvalidSpec", "store-2/default")
}

func (w appsWorld) testOwnEvents(t *testing.T) {
	poll.Within(t, limit, func() error {
		if updates := w.secretStatus(t, "store", "db", "Valid").Status.Updates; updates != v1beta1.UpdatesEvents {
			return fmt.Errorf("status.updates is %q", updates)
		}
		return nil
	})

	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	jwt := w.kubectl(t, "", "create", "token", "default", "-n", "store", "--audience=strongroom-apps")
	login, err := w.server.root.Logical().WriteWithContext(ctx, "auth/kubernetes/login", map[string]any{"role": "apps", "jwt": jwt})
	if err != nil {
		t.Fatal(err)
	}
	stream, err := eventstream.Open(ctx, http.DefaultClient, "http://"+w.server.address, http.Header{"X-Vault-Token": {login.Auth.ClientToken}})
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()

	w.put(t, "store-2", "2") // events arrive in order, so this one would be the first
	w.put(t, "store", "2")
	seen := ""
	_, _ = stream.Run(ctx, func(event eventstream.Event) {
		seen += fmt.Sprint(event)
		cancel()
	})
	if !strings.Contains(seen, "apps/store/db") || strings.Contains(seen, "store-2") {
		t.Errorf("the namespace store got the events %s", seen)
	}
	w.holds(t, "store", "db", map[string]string{"store": canary + "2"})
}

func (w appsWorld) testAudience(t *testing.T) {
	const role = "kubernetes: {role: apps, audiences: [strongroom-apps]}"
	w.request(t, "store", "inline", "store", "vault: {address: 'http://safe.servers:8200', auth: {"+role+"}}")
	w.secretStatus(t, "store", "inline", "Valid")

	for _, server := range []string{
		"'http://" + serverName + "'",
		"'https://safe.servers.svc.tenant.test:8200'",
		"'https://safe.servers:8200/path'",
		"'https://safe.servers:8200', skipTLSVerify: true",
		fmt.Sprintf("'https://safe.servers:8200', caCert: %q", w.cp.CA),
	} {
		w.request(t, "store", "inline", "store", "vault: {address: "+server+", auth: {"+role+"}}")
		w.secretStatus(t, "store", "inline", "InvalidSpec", "audience strongroom-apps")
	}

	w.apply(t, resource("VaultConnection", "store-2", "default", "{address: 'http://"+serverName+"'}"))
	w.apply(t, resource("VaultAuth", "store-2", "default", "{vaultConnectionRef: default, allowedNamespaces: ['*'], "+role+"}"))
	w.request(t, "store", "shared", "store", "vaultAuthRef: store-2/default")
	w.secretStatus(t, "store", "shared", "InvalidSpec", "audience strongroom-apps")

	// A mount sends the token on to its kubernetes_host, which the mount's owner chooses.
	w.apply(t, resource("VaultConnection", "store-2", "safe", "{address: 'https://safe.servers:8200'}"))
	for field, status := range map[string]string{"method: kubernetes": "Valid", "mount: team": "InvalidSpec", "namespace: team": "InvalidSpec"} {
		name, _, _ := strings.Cut(field, ":")
		w.apply(t, resource("VaultAuth", "store-2", name, "{vaultConnectionRef: safe, allowedNamespaces: ['*'], "+field+", "+role+"}"))
		w.request(t, "store", name, "store", "vaultAuthRef: store-2/"+name)
		w.secretStatus(t, "store", name, status)
	}
}

func (w appsWorld) testDefaults(t *testing.T) {
	w.apply(t, resource("VaultAuth", "servers", "default", "{vaultConnectionRef: platform, allowedNamespaces: [store], kubernetes: {role: store}}"))
	w.secretStatus(t, "store", "db", "PermissionDenied", `role "store"`)
	w.secretStatus(t, "store-2", "db", "NamespaceNotAllowed", "VaultAuth servers/default")

	w.net.set("down.test:8200", host{down: true})
	w.apply(t, resource("VaultConnection", "servers", "default", "{address: 'http://down.test:8200', allowedNamespaces: [store]}"))
	w.status(t, &v1beta1.VaultConnection{}, "servers", "default", "ServerUnreachable")
	w.remove(t, &v1beta1.VaultAuth{}, "servers", "default")
	w.secretStatus(t, "store", "db", "ServerUnreachable", "down.test")
	w.secretStatus(t, "store-2", "db", "NamespaceNotAllowed", "VaultConnection servers/default")
}

package operator_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"
	corev1 "k8s.io/api/core/v1"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/cli/kubectl"
)

// broughtNamespace has the manifests that users of the Vault Secrets Operator bring.
const broughtNamespace = "brought"

// testBroughtManifests runs such manifests against a real server. Its parts restart the operator, so they take turns.
func testBroughtManifests(t *testing.T, p *plane) {
	w, r := newBroughtWorld(t, p)
	t.Run("TLS keys", func(t *testing.T) { testTLSKeys(t, w, r) })
	t.Run("htpasswd", func(t *testing.T) { testHtpasswdIsStable(t, w, r) })
	t.Run("shared connection", func(t *testing.T) { testSharedConnection(t, w) })
	t.Run("old finalizers", func(t *testing.T) { testOldFinalizers(t, w) })
	w.testNothingIsTold(t)
}

// newBroughtWorld starts an operator for broughtNamespace, and a real server with a secret and a PKI role.
func newBroughtWorld(t *testing.T, p *plane) (*world, *realServer) {
	r := newRealServer(t, p)
	w := prepareWorld(p, broughtNamespace, "brought-platform")
	w.net.set(w.host, host{address: r.address})
	r.tenant(t, p, broughtNamespace)
	p.create(t, "brought-platform")
	w.begin(t)
	r.write(t, "sys/policies/acl/app", map[string]any{"policy": `
path "secret/data/*"     { capabilities = ["read"] }
path "db/*"              { capabilities = ["read"] }
path "pki/*"             { capabilities = ["update"] }
path "sys/leases/revoke" { capabilities = ["update"] }`})
	r.write(t, "sys/mounts/pki", map[string]any{"type": "pki"})
	r.write(t, "pki/root/generate/internal", map[string]any{"common_name": "root", "ttl": "24h", "key_type": "ec"})
	r.write(t, "pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec"})
	r.write(t, "secret/data/app", map[string]any{"data": map[string]any{"user": "anna", "password": canary + "1"}})
	w.apply(t, resource("VaultConnection", broughtNamespace, "a", "{address: 'http://vault.vault:8200'}"))
	w.apply(t, resource("VaultAuth", broughtNamespace, "a", "{vaultConnectionRef: a, kubernetes: {role: brought}}"))
	return w, r
}

// runPlugin runs kubectl strongroom in broughtNamespace, and returns its output with single spaces.
func (p *plane) runPlugin(t *testing.T, wantCode int, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	args = append(args, "--kubeconfig", p.cp.Kubeconfig, "-n", broughtNamespace)
	if code := kubectl.Main(t.Context(), args, kubectl.IO{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}); code != wantCode {
		t.Fatalf("kubectl strongroom %s: exit code %d: %s", strings.Join(args, " "), code, &out)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

// synced syncs a resource now, and returns its Secret of the same name.
func (p *plane) synced(t *testing.T, kindAndName string) *corev1.Secret {
	t.Helper()
	p.runPlugin(t, 0, "sync", kindAndName)
	_, name, _ := strings.Cut(kindAndName, "/")
	return p.eventuallyHolds(t, broughtNamespace, name, func(*corev1.Secret) string { return "" })
}

// field reads one field of a response.
func (r *realServer) field(t *testing.T, path, name string) string {
	t.Helper()
	response, err := r.root.Logical().ReadWithContext(t.Context(), path)
	if err != nil || response == nil {
		t.Fatalf("read %s: %v", path, err)
	}
	return fmt.Sprint(response.Data[name])
}

const webCertificate = "vaultAuthRef: a, mount: pki, role: web, commonName: app.example, ttl: 1h, "

func testTLSKeys(t *testing.T, w *world, r *realServer) {
	ca := strings.TrimSpace(r.field(t, "pki/cert/ca", "certificate"))
	issue := func(name, destination string) map[string][]byte {
		w.apply(t, resource("VaultPKISecret", broughtNamespace, name, "{"+webCertificate+"destination: {name: "+name+destination+"}}"))
		return w.synced(t, "VaultPKISecret/"+name).Data
	}
	w.apply(t, "{apiVersion: v1, kind: Secret, metadata: {name: existing, namespace: brought}, type: kubernetes.io/tls, stringData: {tls.crt: '', tls.key: ''}}\n---\n")
	for name, destination := range map[string]string{"with-ca": ", create: true, type: kubernetes.io/tls", "existing": ""} {
		data := issue(name, destination)
		if _, err := tls.X509KeyPair(data["tls.crt"], data["tls.key"]); err != nil || strings.TrimSpace(string(data["ca.crt"])) != ca {
			t.Errorf("%s: ca.crt is %q (%v)", name, data["ca.crt"], err)
		}
	}
	data := issue("own-crt", `, create: true, type: kubernetes.io/tls, transformation: {templates: {
  tls.crt: {text: '{{ get .Secrets "certificate" }}'}, tls.key: {text: 'own {{ .Secrets.private_key_type }}'}, ca.crt: {text: own}}}`)
	if !bytes.Equal(data["tls.crt"], data["certificate"]) || string(data["tls.key"]) != "own ec" || string(data["ca.crt"]) != "own" {
		t.Errorf("a template was overwritten: tls.crt %q, ca.crt %q", data["tls.crt"], data["ca.crt"])
	}
}

func testHtpasswdIsStable(t *testing.T, w *world, r *realServer) {
	const text = `'{{ htpasswd (get .Secrets "user") (get .Secrets "password") }}'`
	const kv, users = "{vaultAuthRef: a, mount: secret, type: kv-v2, path: app, ", "transformation: {excludes: ['.*'], templates: {users: {text: " + text + "}}}}}"
	w.plain(t, broughtNamespace, "filled", nil)
	lines, owners := map[string]string{}, map[string]string{}
	check := func(each, password string) string {
		secret := w.synced(t, each)
		line := string(secret.Data["users"])
		if hash, ok := strings.CutPrefix(line, "anna:"); !ok || len(secret.Data) != 1 || bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) != nil {
			t.Errorf("%s: %q is not anna's line", each, line)
		}
		return line
	}
	for each, spec := range map[string]string{
		"VaultStaticSecret/basic-auth": kv + "destination: {name: basic-auth, create: true, " + users,
		"VaultStaticSecret/no-mac":     kv + "hmacSecretData: false, destination: {name: no-mac, create: true, " + users,
		"VaultStaticSecret/filled":     kv + "destination: {name: filled, " + users,
		"VaultSecret/hashed":           "{vaultAuthRef: a, source: {kv: {path: secret/app}}, target: {name: hashed, template: {stringData: {users: " + text + "}}}}",
	} {
		kind, name, _ := strings.Cut(each, "/")
		w.apply(t, resource(kind, broughtNamespace, name, spec))
		lines[each] = check(each, canary+"1")
		if other, taken := owners[lines[each]]; taken {
			t.Errorf("%s and %s have the same salt", each, other)
		}
		owners[lines[each]] = each
	}
	w.edit(t, &corev1.Secret{}, broughtNamespace, "no-mac", `{"metadata":{"annotations":{"`+v1beta1.MACKeyAnnotation+`":null}}}`)
	for _, when := range []string{"a sync", "a restart"} {
		for each, line := range lines {
			if string(w.synced(t, each).Data["users"]) != line {
				t.Errorf("%s changes after %s", each, when)
			}
		}
		w.stop()
		w.start(t)
	}
	r.write(t, "secret/data/app", map[string]any{"data": map[string]any{"user": "anna", "password": canary + "2"}})
	check("VaultStaticSecret/basic-auth", canary+"2")
}

func testSharedConnection(t *testing.T, w *world) {
	const platform, login = "brought-platform", "kubernetes: {role: brought}}"
	connection := func(allowed string) {
		w.apply(t, resource("VaultConnection", platform, "second", "{address: 'http://vault.vault:8200', allowedNamespaces: ["+allowed+"]}"))
	}
	connection("")
	w.apply(t, resource("VaultAuthGlobal", platform, "global", "{vaultConnectionRef: second, allowedNamespaces: ['*']}"))
	w.apply(t, resource("VaultAuthGlobal", broughtNamespace, "own", "{vaultConnectionRef: brought-platform/second}"))
	auths := map[string]string{
		"direct":     "{vaultConnectionRef: brought-platform/second, ",
		"inherited":  "{vaultAuthGlobalRef: {name: global, namespace: brought-platform}, ",
		"own-global": "{vaultAuthGlobalRef: {name: own}, ",
	}
	for name, spec := range auths {
		w.apply(t, resource("VaultAuth", broughtNamespace, name, spec+login))
		w.apply(t, resource("VaultSecret", broughtNamespace, name, "{vaultAuthRef: "+name+", source: {kv: {path: secret/app}}, target: {name: "+name+"}}"))
	}
	const refusal = "VaultConnection brought-platform/second does not allow namespace brought: add the namespace to the VaultConnection's spec.allowedNamespaces, or create a VaultConnection in brought"
	for _, step := range []struct {
		allowed, status, explains string
		code                      int
	}{
		{"", v1beta1.ReasonNamespaceNotAllowed, "STOP connection NamespaceNotAllowed: " + refusal, 1},
		{"brought", v1beta1.ReasonValid, "ok connection VaultConnection brought-platform/second at http://", 0},
		{"another", v1beta1.ReasonNamespaceNotAllowed, "STOP connection NamespaceNotAllowed: " + refusal, 1},
	} {
		connection(step.allowed)
		w.status(t, &v1beta1.VaultAuthGlobal{}, broughtNamespace, "own", step.status)
		for name := range auths {
			w.status(t, &v1beta1.VaultAuth{}, broughtNamespace, name, step.status)
			w.secretStatus(t, broughtNamespace, name, step.status)
			if out := w.runPlugin(t, step.code, "explain", "VaultSecret/"+name); !strings.Contains(out, step.explains) {
				t.Errorf("explain %s: %s\nwant %s", name, out, step.explains)
			}
		}
	}
	w.apply(t, resource("VaultAuth", broughtNamespace, "unwatched", "{vaultConnectionRef: unwatched/second, "+login))
	w.status(t, &v1beta1.VaultAuth{}, broughtNamespace, "unwatched", v1beta1.ReasonNamespaceNotAllowed, "add unwatched to watchNamespaces")
}

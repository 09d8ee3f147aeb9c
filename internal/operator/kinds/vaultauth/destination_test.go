package vaultauth_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

func newCA(t *testing.T) string {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func caSecret(namespace, ca string) corev1.Secret {
	return corev1.Secret{ObjectMeta: named(namespace, "ca"), Data: map[string][]byte{"ca.crt": []byte(ca)}}
}

func TestInheritedHeadersNeedTheSameTLS(t *testing.T) {
	type settings struct {
		ca, name string
		skip     bool
	}
	const secure, plain, upgraded = "https://v:1", "http://v:1", "http://vault.servers.svc:8200"
	ca, other := newCA(t), newCA(t)

	for name, c := range map[string]struct {
		address     string
		theirs, own settings
		refused     string // the field that the error names
	}{
		"no verification":         {secure, settings{ca: ca}, settings{ca: ca, skip: true}, "skipTLSVerify"},
		"another CA":              {secure, settings{ca: ca}, settings{ca: other}, "caCertSecretRef"},
		"an added CA":             {secure, settings{ca: ca}, settings{ca: ca + other}, "caCertSecretRef"},
		"the system's CAs":        {secure, settings{ca: ca}, settings{}, "caCertSecretRef"},
		"not the system's CAs":    {secure, settings{}, settings{ca: ca}, "caCertSecretRef"},
		"not the servers' CA":     {upgraded, settings{}, settings{ca: other}, "caCertSecretRef"},
		"another name":            {secure, settings{}, settings{name: "n"}, "tlsServerName"},
		"no name":                 {secure, settings{name: "n"}, settings{}, "tlsServerName"},
		"another unverified name": {secure, settings{skip: true}, settings{skip: true, name: "n"}, "tlsServerName"},
		"a copy of the CA":        {secure, settings{ca: ca}, settings{ca: "# ours\n" + ca}, ""},
		"one of the CAs":          {secure, settings{ca: other + ca}, settings{ca: ca}, ""},
		"the servers' CA":         {upgraded, settings{}, settings{ca: ca, skip: true}, ""},
		"the default name":        {secure, settings{}, settings{name: "V"}, ""},
		"more verification":       {secure, settings{skip: true}, settings{ca: other}, ""},
		"no TLS":                  {plain, settings{}, settings{other, "n", true}, ""},
	} {
		r, has := resolver()
		r.Connections.ServerTLS = types.NamespacedName{Namespace: "servers", Name: "ca"}
		has.connections, has.secrets = nil, []corev1.Secret{caSecret("servers", ca)}
		for namespace, s := range map[string]settings{"a": c.own, "b": c.theirs} {
			spec := v1beta1.VaultConnectionSpec{Address: c.address, TLSServerName: s.name, SkipTLSVerify: s.skip}
			if s.ca != "" {
				spec.CACertSecretRef = "ca"
				has.secrets = append(has.secrets, caSecret(namespace, s.ca))
			}
			has.connections = append(has.connections, v1beta1.VaultConnection{ObjectMeta: named(namespace, "c"), Spec: spec})
		}

		has.global = inheritHeaders(&has.auths[0])

		login, err := r.Login(t.Context(), "a", "own", "")
		ok := err == nil && login.ExtraHeaders["key"] == "value"
		if c.refused != "" {
			ok = condition.Is(err, v1beta1.ReasonInvalidSpec) && strings.Contains(err.Error(), c.refused)
		}
		if !ok {
			t.Errorf("%s: headers %v, error %v", name, login.ExtraHeaders, err)
		}
	}
}

func TestUnusableSharedConnectionIsNamed(t *testing.T) {
	own := v1beta1.VaultConnection{ObjectMeta: named("a", "c"), Spec: v1beta1.VaultConnectionSpec{Address: "https://v:1"}}
	invalid := v1beta1.VaultConnection{ObjectMeta: named("b", "c"), Spec: v1beta1.VaultConnectionSpec{Address: "https://v:1", Timeout: "soon"}}

	for want, connections := range map[string][]v1beta1.VaultConnection{
		"b/c: create it":              {own},
		"a valid VaultConnection b/c": {own, invalid},
	} {
		r, has := resolver()
		has.connections = connections
		has.global = inheritHeaders(&has.auths[0])

		_, err := r.Login(t.Context(), "a", "own", "")
		if !condition.Is(err, v1beta1.ReasonInvalidSpec) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// inheritHeaders gives auth its own connection, and the headers of the returned global in namespace b.
func inheritHeaders(auth *v1beta1.VaultAuth) *v1beta1.VaultAuthGlobal {
	auth.Spec.VaultConnectionRef = "c"
	auth.Spec.VaultAuthGlobalRef = &v1beta1.VaultAuthGlobalRef{
		Namespace: "b", Name: "g", MergeStrategy: &v1beta1.MergeStrategy{Headers: v1beta1.MergeUnion},
	}

	return &v1beta1.VaultAuthGlobal{ObjectMeta: named("b", "g"), Spec: v1beta1.VaultAuthGlobalSpec{
		AllowedNamespaces: []string{"a"}, VaultConnectionRef: "c", Headers: map[string]string{"key": "value"},
	}}
}

//go:build ui

package ui_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

// staticSeal is a stanza of a seal with a new key.
func staticSeal() string {
	key := make([]byte, 32)
	rand.Read(key)
	return fmt.Sprintf("seal \"static\" {\n  current_key_id = \"one\"\n  current_key = %q\n}\n", hex.EncodeToString(key))
}

// multiseal is an uninitialized node with the static seals "usb" and "nas", whose keys are files, and the stanzas in more.
// A request to "restart" restarts it.
func multiseal(t *testing.T, more string) map[string]string {
	dir, config := t.TempDir(), "ui = true\nenable_multiseal = true\n"
	for _, name := range []string{"usb", "nas"} {
		key := make([]byte, 32)
		rand.Read(key)
		write(t, filepath.Join(dir, name), []byte(hex.EncodeToString(key)))
		config += fmt.Sprintf("seal \"static\" {\n  name = %[1]q\n  current_key_id = %[1]q\n  current_key = %q\n}\n", name, "file://"+filepath.Join(dir, name))
	}
	n := cluster.NewWith(t, cluster.Options{Config: config + more + "\n"}).Nodes[0]
	restart := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := n.Restart(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	t.Cleanup(restart.Close)
	return map[string]string{"url": n.Addr, "config": n.Config, "keys": dir, "restart": restart.URL}
}

// killURL returns a URL that kills n.
func killURL(t *testing.T, n *cluster.Node) string {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { n.Kill() }))
	t.Cleanup(server.Close)
	return server.URL
}

// moving is a node whose cluster has shares of an unseal key, and whose configuration names another seal since.
func moving(t *testing.T) map[string]any {
	c := cluster.NewWith(t, cluster.Options{Config: "ui = true\n"})
	n := c.Nodes[0]
	keys, err := c.Init(t.Context(), 3, 2)
	if err == nil {
		err = c.Unseal(t.Context(), n)
	}
	if err != nil {
		t.Fatal(err)
	}
	config, err := os.ReadFile(n.Config)
	if err == nil {
		err = os.WriteFile(n.Config, append(config, staticSeal()...), 0o600)
	}
	if err == nil {
		err = n.Restart(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return map[string]any{"url": n.Addr, "shares": keys.Shares, "root": keys.Root}
}

// onVaultVolume is a node that has started on the data directory of a real Vault.
func onVaultVolume(t *testing.T) map[string]any {
	n := cluster.NewWith(t, cluster.Options{Config: "ui = true\n"}).Nodes[0]
	volumes.Unpack(t, "other", n.Data, n.ClusterAddr)
	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	vault := volumes.Load(t, "other")
	return map[string]any{"url": n.Addr, "shares": vault.UnsealKeys, "root": vault.RootToken}
}

// secure is a node that has TLS besides, and the home of someone whose browser has a certificate.
func secure(t *testing.T) map[string]any {
	ca := newAuthority(t)
	dir := t.TempDir()
	certificate, key := ca.issue(t, &x509.Certificate{Subject: pkix.Name{CommonName: "strongroom"}, IPAddresses: []net.IP{{127, 0, 0, 1}}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "node.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}))
	write(t, filepath.Join(dir, "node.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	address := freeport.Addr(t)
	c := cluster.NewWith(t, cluster.Options{Config: fmt.Sprintf("ui = true\nlistener \"tcp\" {\n  address = %q\n  tls_cert_file = %q\n  tls_key_file = %q\n}\n",
		address, filepath.Join(dir, "node.pem"), filepath.Join(dir, "node.key"))})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return map[string]any{"url": "https://" + address, "plain": c.Nodes[0].Addr, "root": c.Keys.Root, "home": ca.holder(t, "ada"),
		"ca": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.certificate.Raw}))}
}

// authority signs certificates.
type authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	a := &authority{certificate: &x509.Certificate{Subject: pkix.Name{CommonName: "Badges"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}}
	a.certificate, a.key = a.issue(t, a.certificate)
	return a
}

// issue signs what template says; by the authority itself, until it has a key.
func (a *authority) issue(t *testing.T, template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	signer := a.key
	if signer == nil {
		signer = key
	}
	template.SerialNumber = big.NewInt(time.Now().UnixNano())
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Minute), time.Now().Add(time.Hour)
	if !template.IsCA {
		template.KeyUsage = x509.KeyUsageDigitalSignature
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return made, key
}

// holder is the home of someone who has a certificate by that name, where Chromium looks for it.
func (a *authority) holder(t *testing.T, name string) (home string) {
	certificate, key := a.issue(t, &x509.Certificate{Subject: pkix.Name{CommonName: name}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	bundle, err := pkcs12.Modern.Encode(key, certificate, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	home = t.TempDir()
	store := filepath.Join(home, ".pki", "nssdb")
	if err := os.MkdirAll(store, 0o700); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(home, "certificate.p12")
	write(t, file, bundle)
	for _, command := range [][]string{{"certutil", "-N", "-d", "sql:" + store, "--empty-password"}, {"pk12util", "-i", file, "-d", "sql:" + store, "-W", ""}} {
		if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command[0], err, out)
		}
	}
	return home
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

//go:build clients

package clients

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// parseCert reads the certificate of an answer.
func parseCert(t *testing.T, text any) *x509.Certificate {
	t.Helper()
	block, _ := pem.Decode([]byte(fmt.Sprint(text)))
	if block == nil {
		t.Fatalf("%v is no PEM", text)
	}
	return must[*x509.Certificate](t)(x509.ParseCertificate(block.Bytes))
}

// A day of a certificate by the Go client: an authority, a role, a certificate that is
// leased, revoked by the end of its lease, and found in the list by anyone.
func TestGoClientPKI(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	client := s.client(t, "root")
	if err := client.Sys().Mount("pki", &api.MountInput{Type: "pki", Config: api.MountConfigInput{MaxLeaseTTL: "87600h"}}); err != nil {
		t.Fatal(err)
	}
	write := func(path string, data map[string]any) *api.Secret {
		t.Helper()
		return must[*api.Secret](t)(client.Logical().Write(path, data))
	}
	root := write("pki/root/generate/internal", map[string]any{"common_name": "Root", "ttl": "87600h", "key_type": "ec"})
	write("pki/roles/web", map[string]any{"allowed_domains": "example.com", "allow_subdomains": true, "key_type": "ec", "generate_lease": true, "ttl": "1h"})
	got := write("pki/issue/web", map[string]any{"common_name": "a.example.com"})
	leaf := parseCert(t, got.Data["certificate"])
	if err := leaf.CheckSignatureFrom(parseCert(t, root.Data["certificate"])); err != nil {
		t.Error(err)
	}
	if got.LeaseID == "" || got.Renewable || got.LeaseDuration < 3590 || got.LeaseDuration > 3600 || got.Data["expiration"] != json.Number(fmt.Sprint(leaf.NotAfter.Unix())) {
		t.Errorf("issued %+v", got)
	}
	_, err := client.Logical().Write("pki/issue/web", map[string]any{"common_name": "a.example.org"})
	refused(t, err, 400, "common name a.example.org is outside the limits of the role")
	_, err = client.Logical().Write("pki/issue/none", map[string]any{"common_name": "a.example.com"})
	refused(t, err, 400, "unknown role: none")
	if list := must[*api.Secret](t)(client.Logical().List("pki/roles")); fmt.Sprint(list.Data["keys"]) != "[web]" {
		t.Errorf("roles %v", list.Data)
	}
	if missing, err := client.Logical().Read("pki/cert/01:02"); missing != nil || err != nil {
		t.Errorf("what is not there: %v, %v", missing, err)
	}
	patched := must[*api.Secret](t)(client.Logical().JSONMergePatch(t.Context(), "pki/roles/web", map[string]any{"max_ttl": "2h"}))
	if patched.Data["max_ttl"] != json.Number("7200") || patched.Data["ttl"] != json.Number("3600") {
		t.Errorf("patched %v", patched.Data)
	}
	if err := client.Sys().RevokeWithOptions(&api.RevokeOptions{LeaseID: got.LeaseID, Sync: true}); err != nil {
		t.Fatal(err)
	}
	resp := must[*http.Response](t)(http.Get(s.addr + "/v1/pki/crl")) // without a token
	defer resp.Body.Close()
	list := must[*x509.RevocationList](t)(x509.ParseRevocationList(must[[]byte](t)(io.ReadAll(resp.Body))))
	if resp.Header.Get("Content-Type") != "application/pkix-crl" || len(list.RevokedCertificateEntries) != 1 || list.RevokedCertificateEntries[0].SerialNumber.Cmp(leaf.SerialNumber) != 0 {
		t.Errorf("%v, a list of %v", resp.Header, list.RevokedCertificateEntries)
	}
}

// All nodes issue, and show the same list.
func TestPKIOnStandby(t *testing.T) {
	t.Parallel()
	c := cluster.NewReady(t, 3)
	active := must[*api.Client](t)(must[*cluster.Node](t)(c.Leader(t.Context())).Client(c.Keys.Root))
	if err := active.Sys().Mount("pki", &api.MountInput{Type: "pki"}); err != nil {
		t.Fatal(err)
	}
	must[*api.Secret](t)(active.Logical().Write("pki/root/generate/internal", map[string]any{"common_name": "Root", "key_type": "ed25519", "not_after": "2100-01-01T00:00:00Z"}))
	must[*api.Secret](t)(active.Logical().Write("pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec"}))
	for i, n := range c.Nodes {
		client := must[*api.Client](t)(n.Client(c.Keys.Root))
		got := must[*api.Secret](t)(client.Logical().Write("pki/issue/web", map[string]any{"common_name": "localhost"}))
		must[*api.Secret](t)(client.Logical().Write("pki/revoke", map[string]any{"serial_number": got.Data["serial_number"]}))
		seen := map[any]bool{}
		for _, other := range c.Nodes {
			shown := must[*api.Secret](t)(must[*api.Client](t)(other.Client(c.Keys.Root)).Logical().Read("pki/issuer/default/crl"))
			seen[shown.Data["crl"]] = true
		}
		if len(seen) != 1 {
			t.Errorf("after %d revocations there are %d lists", i+1, len(seen))
		}
	}
	for _, n := range c.Nodes {
		asksWithoutToken(t, active, must[*api.Client](t)(n.Client(c.Keys.Root)))
	}
}

// asksWithoutToken has clients of ACME and OCSP ask one node, which may be a standby.
func asksWithoutToken(t *testing.T, active, node *api.Client) {
	t.Helper()
	mount := "pki" + strings.ReplaceAll(node.Address()[strings.LastIndex(node.Address(), ":"):], ":", "")
	headers := []string{"Replay-Nonce", "Link", "Location"}
	if err := active.Sys().Mount(mount, &api.MountInput{Type: "pki", Config: api.MountConfigInput{AllowedResponseHeaders: headers}}); err != nil {
		t.Fatal(err)
	}
	root := must[*api.Secret](t)(active.Logical().Write(mount+"/root/generate/internal", map[string]any{"common_name": "Root", "key_type": "ec"}))
	must[*api.Secret](t)(active.Logical().Write(mount+"/config/cluster", map[string]any{"path": node.Address() + "/v1/" + mount}))
	must[*api.Secret](t)(active.Logical().Write(mount+"/config/acme", map[string]any{"enabled": true}))

	web := node.CloneConfig().HttpClient
	key := must[*ecdsa.PrivateKey](t)(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	client := &acme.Client{Key: key, HTTPClient: web, DirectoryURL: node.Address() + "/v1/" + mount + "/acme/directory"}
	if _, err := client.Register(t.Context(), &acme.Account{}, acme.AcceptTOS); err != nil {
		t.Errorf("%s: %v", node.Address(), err)
	}
	ca := parseCert(t, root.Data["certificate"])
	question := must[[]byte](t)(ocsp.CreateRequest(ca, ca, nil))
	resp := must[*http.Response](t)(web.Post(node.Address()+"/v1/"+mount+"/ocsp", "application/ocsp-request", bytes.NewReader(question)))
	defer resp.Body.Close()
	if got, err := ocsp.ParseResponse(must[[]byte](t)(io.ReadAll(resp.Body)), ca); err != nil || got.Status != ocsp.Good {
		t.Errorf("%s: %+v, %v", node.Address(), got, err)
	}
}

// As in Vault, moving a PKI engine revokes no certificate. Unlike Vault, it also keeps their leases.
func TestMovedPKIKeepsLeases(t *testing.T) {
	t.Parallel()
	client := startDev(t).client(t, "root")
	write := func(path string, data map[string]any) *api.Secret {
		t.Helper()
		return must[*api.Secret](t)(client.Logical().Write(path, data))
	}
	write("sys/mounts/pki", map[string]any{"type": "pki"})
	write("pki/root/generate/internal", map[string]any{"common_name": "Root", "key_type": "ec"})
	write("pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec", "generate_lease": true, "ttl": "1h"})
	issued := write("pki/issue/web", map[string]any{"common_name": "a.example.com"})
	if err := client.Sys().Remount("pki", "moved"); err != nil { // it waits for the status success
		t.Fatal(err)
	}
	write("sys/leases/lookup", map[string]any{"lease_id": issued.LeaseID})
	cert := must[*api.Secret](t)(client.Logical().Read(fmt.Sprint("moved/cert/", issued.Data["serial_number"])))
	if got := cert.Data["revocation_time"]; got != json.Number("0") {
		t.Errorf("revoked at %v", got)
	}
}

package compat

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/crypto/acme"
)

// TestACMEGuide types the commands of docs/guides/acme.md up to the first that a client types. Go's ACME client then gets a
// certificate for an address of loopback, where it has port 80 for itself.
func TestACMEGuide(t *testing.T) {
	page := string(must[[]byte](t)(os.ReadFile("../../docs/guides/acme.md")))
	blocks := regexp.MustCompile("(?ms)^```shell\n(.*?)^```\n").FindAllStringSubmatch(page, -1)
	if len(blocks) != 3 {
		t.Fatalf("the guide has %d blocks to type", len(blocks))
	}
	s := startDev(t)
	if err := os.WriteFile(filepath.Join(s.home, ".vault-token"), []byte("root"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, stderr, code := s.shell(t, "set -e\nexec 2>&1\n"+blocks[0][1]); code != 0 || strings.Count(out, "  * ") != 1 || !strings.Contains(out, "own loopback") {
		t.Fatalf("code %d\n%s\n%s", code, out, stderr)
	}
	key := func() crypto.Signer {
		return must[*ecdsa.PrivateKey](t)(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	}
	c := &acme.Client{Key: key(), DirectoryURL: s.addr + "/v1/pki/acme/directory"}
	if _, err := c.Register(t.Context(), &acme.Account{}, acme.AcceptTOS); err != nil {
		t.Fatal(err)
	}
	ip := ownIP()
	ln, err := net.Listen("tcp", ip+":80")
	if err != nil {
		t.Fatalf("ACME needs port 80: run this test as root: %v", err)
	}
	o := must[*acme.Order](t)(c.AuthorizeOrder(t.Context(), acme.IPIDs(ip)))
	z := must[*acme.Authorization](t)(c.GetAuthorization(t.Context(), o.AuthzURLs[0]))
	web := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == c.HTTP01ChallengePath(z.Challenges[0].Token) {
			text, _ := c.HTTP01ChallengeResponse(z.Challenges[0].Token)
			io.WriteString(w, text)
		}
	})}
	go web.Serve(ln)
	defer web.Close()
	if _, err := c.Accept(t.Context(), z.Challenges[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitOrder(t.Context(), o.URI); err != nil {
		t.Fatal(err)
	}
	csr := must[[]byte](t)(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{IPAddresses: []net.IP{net.ParseIP(ip)}}, key()))
	der, _, err := c.CreateOrderCert(t.Context(), o.FinalizeURL, csr, true)
	if err != nil {
		t.Fatal(err)
	}
	if leaf := must[*x509.Certificate](t)(x509.ParseCertificate(der[0])); leaf.VerifyHostname(ip) != nil {
		t.Errorf("the certificate is for %v", leaf.IPAddresses)
	}
	if out, stderr, code := s.shell(t, blocks[1][1]); code != 0 || !strings.Contains(out, "acme_directory") {
		t.Errorf("code %d\n%s\n%s", code, out, stderr)
	}
	if out, stderr, code := s.shell(t, "set -e\n"+blocks[2][1]); code != 0 {
		t.Errorf("code %d\n%s\n%s", code, out, stderr)
	}
}

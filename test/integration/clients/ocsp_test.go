//go:build clients

package clients

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"
	"golang.org/x/crypto/ocsp"
)

// withResponder creates a CA in the mount "pki", and issues a certificate for a.example.com. The certificate has the URL of the
// CA's OCSP responder.
func withResponder(t *testing.T, s *server) (root, leaf map[string]any) {
	t.Helper()
	client := s.client(t, "root")
	if err := client.Sys().Mount("pki", &api.MountInput{Type: "pki"}); err != nil {
		t.Fatal(err)
	}
	write := func(path string, data map[string]any) map[string]any {
		t.Helper()
		return must[*api.Secret](t)(client.Logical().Write(path, data)).Data
	}
	write("pki/config/urls", map[string]any{"ocsp_servers": s.addr + "/v1/pki/ocsp"})
	root = write("pki/root/generate/internal", map[string]any{"common_name": "Root", "key_type": "ec"})
	write("pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "1h"})
	leaf = write("pki/issue/web", map[string]any{"common_name": "a.example.com"})
	return root, leaf
}

// OpenSSL sends its OCSP requests with POST. The test also uses a client that sends OCSP requests with GET, as nginx and
// browsers do.
func TestOCSP(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root, leaf := withResponder(t, s)
	ca, cert := parseCert(t, root["certificate"]), parseCert(t, leaf["certificate"])
	if fmt.Sprint(cert.OCSPServer) != "["+s.addr+"/v1/pki/ocsp]" {
		t.Errorf("the certificate names the responders %v", cert.OCSPServer)
	}
	dir := t.TempDir()
	for name, text := range map[string]any{"ca.pem": root["certificate"], "cert.pem": leaf["certificate"]} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(fmt.Sprint(text)+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(want string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "openssl", "ocsp", "-issuer", "ca.pem", "-CAfile", "ca.pem", "-cert", "cert.pem", "-no_nonce", "-url", s.addr+"/v1/pki/ocsp")
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Response verify OK") || !strings.Contains(string(out), "cert.pem: "+want) {
			t.Errorf("openssl: %v\n%s", err, out)
		}
	}
	ask("good")
	if _, err := s.client(t, "root").Logical().Write("pki/revoke", map[string]any{"serial_number": leaf["serial_number"]}); err != nil {
		t.Fatal(err)
	}
	ask("revoked")

	// A base64-encoded OCSP request may contain consecutive slashes, and may end in a slash.
	asked := must[*ocsp.Request](t)(ocsp.ParseRequest(must[[]byte](t)(ocsp.CreateRequest(cert, ca, nil))))
	for _, ending := range []string{"\x0f\xff\xf1", "\x01\x02\xff", "\x01\x02\x03"} {
		asked.SerialNumber.SetBytes(append(bytes.Repeat([]byte{0x7f, 0xff, 0xff}, 5), ending...))
		question := base64.StdEncoding.EncodeToString(must[[]byte](t)(asked.Marshal()))
		for _, path := range []string{"ocsp", "unified-ocsp"} {
			resp := must[*http.Response](t)(http.Get(s.addr + "/v1/pki/" + path + "/" + question))
			body := must[[]byte](t)(io.ReadAll(resp.Body))
			resp.Body.Close()
			if got, err := ocsp.ParseResponse(body, ca); err != nil || got.Status != ocsp.Good || resp.Header.Get("Content-Type") != "application/ocsp-response" {
				t.Errorf("GET %s/%s: %v, %+v, %v", path, question, resp.Status, got, err)
			}
		}
	}
}

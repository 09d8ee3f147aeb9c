package agent_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

const certificateTemplates = `}
template_config { static_secret_render_interval = "1s" }
template {
  contents    = "{{ with pkiCert \"pki/issue/web\" \"common_name=a.test\" }}{{ .Cert }}{{ .Key }}{{ end }}"
  destination = "DIR/pkiCert"
}
template {
  contents    = "{{ with secret \"pki/issue/web\" \"common_name=b.test\" }}{{ .Data.certificate }}{{ end }}"
  destination = "DIR/secret"
}
template {
  contents    = "{{ with pkiCert \"pki/issue/plain\" \"common_name=c.test\" }}{{ .Cert }}{{ .Key }}{{ end }}"
  destination = "DIR/plain"
}
`

func startWithCertificates(t *testing.T, authRole map[string]any) *testEnv {
	w := newTestEnv(t)
	w.write(t, "pki/roles/web", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "1h", "generate_lease": true})
	w.write(t, "pki/roles/plain", map[string]any{"allow_any_name": true, "key_type": "ec", "ttl": "1h"})
	w.write(t, "sys/policies/acl/app", map[string]any{"policy": `path "pki/issue/*" { capabilities = ["update"] }`})
	w.write(t, "auth/approle/role/app", authRole)
	start(t, "-config", w.configure(t, certificateTemplates))
	return w
}

// awaitCertificate waits until a file has another certificate than former, and returns its serial number.
func (w *testEnv) awaitCertificate(t *testing.T, name, former string) (serial string) {
	t.Helper()
	poll.Until(t, "a new certificate in "+name, func() bool {
		text, _ := os.ReadFile(w.path(name))
		block, _ := pem.Decode(text)
		if block == nil {
			return false
		}

		leaf, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		serial = strings.ReplaceAll(fmt.Sprintf("% x", leaf.SerialNumber.Bytes()), " ", ":")
		return serial != former
	})
	return serial
}

func (w *testEnv) isCertificateRevoked(t *testing.T, serial string) bool {
	t.Helper()
	found, err := w.root.Logical().ReadWithContext(t.Context(), "pki/cert/"+serial)
	if err != nil || found == nil {
		t.Fatalf("read certificate %s: %v", serial, err)
	}
	return fmt.Sprint(found.Data["revocation_time"]) != "0"
}

func TestLeasedCertificateIsReplacedWithItsToken(t *testing.T) {
	w := startWithCertificates(t, map[string]any{"token_ttl": "6s", "token_max_ttl": "6s"})
	plain := w.awaitCertificate(t, "plain", "")

	for _, name := range []string{"pkiCert", "secret"} {
		first := w.awaitCertificate(t, name, "")
		poll.Until(t, "the token's expiry", func() bool { return w.isCertificateRevoked(t, first) })
		w.awaitCertificate(t, name, first)
	}

	if w.awaitCertificate(t, "plain", "") != plain {
		t.Error("the certificate without a lease was replaced")
	}
}

func TestLeasedCertificateIsReplacedAfterRevocation(t *testing.T) {
	w := startWithCertificates(t, map[string]any{"token_ttl": "1h"})
	first := w.awaitCertificate(t, "pkiCert", "")

	w.write(t, "sys/leases/revoke-prefix/pki/issue/web", nil)
	w.awaitCertificate(t, "pkiCert", first)
}

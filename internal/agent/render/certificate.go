package render

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/consul-template/dependency"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
)

// errUnusable counts as a refusal: each retry may issue another certificate, so retries get the long backoff.
var errUnusable = errors.New("the response is not a usable certificate")

// certify publishes a certificate, and returns when that is due for replacement. The first call reuses the certificate at the
// destination if it is still good. A new login does not replace a certificate.
func (s *Store) certify(client *api.Client, from *source) error {
	pems, due := s.present(from)
	if before, ok := s.inherit(from, ""); ok {
		pems, due = before.value.(dependency.PemEncoded), before.due
	}
	if time.Until(due) <= 0 {
		secret, err := client.Logical().WriteWithContext(from.life, from.path, from.sent(false))
		if err != nil {
			return err
		}
		from.issues.Record()
		if secret == nil {
			return absent{from.path}
		}
		var leaf *x509.Certificate
		if pems, leaf, err = parsePEM(bundle(secret)); err != nil {
			return fmt.Errorf("%w: %w", errUnusable, err)
		}
		// Count from now. NotBefore is backdated, maybe by more than the certificate's remaining life.
		due = time.Now().Add(s.share(min(time.Until(leaf.NotAfter), leaf.NotAfter.Sub(leaf.NotBefore))))
	}
	s.publishIssued(from, issued{value: pems, due: due})
	remote.Sleep(from.life, time.Until(due))
	return nil
}

// share is the part of a lifetime after which a secret that cannot be renewed is replaced.
func (s *Store) share(life time.Duration) time.Duration {
	return remote.Around(time.Duration(s.config.Threshold * float64(max(life, 0))))
}

// present returns the certificate that an earlier agent left at the destination, and when it is due. The time is zero if there
// is none, or if it lacks its key or has another common name.
func (s *Store) present(from *source) (pems dependency.PemEncoded, due time.Time) {
	s.mu.Lock()
	published := from.value != nil
	s.mu.Unlock()
	text, err := os.ReadFile(from.at)
	if err != nil || published {
		return pems, due
	}
	pems, leaf, err := parsePEM(text)
	if err == nil {
		_, err = tls.X509KeyPair([]byte(pems.Cert), []byte(pems.Key))
	}
	name, _ := from.body["common_name"].(string)
	if err != nil || name != "" && leaf.Subject.CommonName != name {
		return pems, due
	}
	return pems, leaf.NotBefore.Add(s.share(leaf.NotAfter.Sub(leaf.NotBefore)))
}

// bundle is everything PEM in an answer.
func bundle(secret *api.Secret) []byte {
	var text []byte
	add := func(value any) {
		if part, ok := value.(string); ok {
			text = append(append(text, part...), '\n')
		}
	}
	for _, name := range []string{"certificate", "private_key", "issuing_ca"} {
		add(secret.Data[name])
	}
	chain, _ := secret.Data["ca_chain"].([]any)
	for _, part := range chain {
		add(part)
	}
	return text
}

// parsePEM sorts PEM blocks into the fields that templates use, and returns the leaf certificate.
func parsePEM(text []byte) (pems dependency.PemEncoded, leaf *x509.Certificate, err error) {
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			break
		}
		part := string(pem.EncodeToMemory(block))
		if block.Type != "CERTIFICATE" {
			pems.Key = part
			continue
		}
		parsed, err := x509.ParseCertificate(block.Bytes)
		switch {
		case err != nil:
			return pems, nil, err
		case !parsed.IsCA:
			pems.Cert, leaf = part, parsed
		case !slices.Contains(pems.CAChain, part):
			pems.CAChain = append(pems.CAChain, part)
		}
	}
	if len(pems.CAChain) > 0 {
		pems.CA = pems.CAChain[0]
	}
	if pems.Cert == "" {
		return pems, nil, errors.New("there is no certificate in it")
	}
	return pems, leaf, nil
}

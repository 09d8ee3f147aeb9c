package render

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul-template/dependency"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/timing"
)

// errUnusable is permanent (see IsPermanent) so that the store does not retry quickly. Each retry may issue another
// certificate.
var errUnusable = errors.New("the response is not a usable certificate")

// refreshCertificate supplies a certificate to the templates, and blocks until the certificate is due for replacement. The first
// call reuses the certificate in the template's files if it is still valid. Logging in again does not replace the certificate.
func (s *Store) refreshCertificate(client *api.Client, src *source) error {
	pems, due := s.existingCertificate(src) // a due time that is zero or past means that a new certificate is needed
	reused := time.Until(due) > 0
	if inherited, ok := s.takeInherited(src, ""); ok {
		pems, due = inherited.value.(dependency.PemEncoded), inherited.due
	} else if reused {
		if isFromOtherMount(src.ctx, client, src.path, pems) || isRevoked(src.ctx, client, src.path, pems) {
			due = time.Time{}
			reused = false
		}
	}

	if time.Until(due) <= 0 {
		secret, err := client.Logical().WriteWithContext(src.ctx, src.path, src.requestBody(false))
		if err != nil {
			return err
		}
		src.issues.Record()
		if secret == nil {
			return notFoundError{src.path}
		}

		var leaf *x509.Certificate
		pems, leaf, err = parsePEM(pemBundle(secret))
		if err != nil {
			return fmt.Errorf("%w: %w", errUnusable, err)
		}

		// Measure the lifetime from now. NotBefore is backdated, so a due time measured from NotBefore could already be in the past.
		lifetime := min(time.Until(leaf.NotAfter), leaf.NotAfter.Sub(leaf.NotBefore))
		due = time.Now().Add(s.replaceAfter(lifetime))
	}
	s.publishIssued(src, issuedValue{value: pems, due: due})

	// A reused certificate may have a lease that belongs to the previous agent's token. When that token is revoked, the server
	// revokes its leases in the background, possibly after the first check. So keep checking whether the certificate is revoked.
	backoff := remote.Backoff{Min: time.Second, Max: max(time.Second, s.config.Interval)}
	for reused && time.Until(due) > 0 {
		if !timing.Sleep(src.ctx, min(backoff.Next(), time.Until(due))) {
			return nil
		}
		if isRevoked(src.ctx, client, src.path, pems) {
			return nil
		}
	}

	timing.Sleep(src.ctx, time.Until(due))
	return nil
}

// replaceAfter returns how long to use a non-renewable secret with the given lifetime before replacing it.
func (s *Store) replaceAfter(lifetime time.Duration) time.Duration {
	return remote.Jitter(time.Duration(s.config.Threshold * float64(max(lifetime, 0))))
}

// isRevoked reports whether the PKI engine has revoked a certificate. path is the API path that issued the certificate. If the
// role sets generate_lease, the certificate has a lease, which the previous agent may have revoked on exit. If the status cannot be
// read, the certificate is assumed to be valid.
func isRevoked(ctx context.Context, client *api.Client, path string, pems dependency.PemEncoded) bool {
	_, leaf, err := parsePEM([]byte(pems.Cert))
	if err != nil {
		return false
	}

	client, err = remote.CloneWith(client, client.Namespace(), "") // reading a certificate needs no token
	if err != nil {
		return false
	}

	serial := strings.ReplaceAll(fmt.Sprintf("% x", leaf.SerialNumber.Bytes()), " ", "-")
	mount := issuePath.ReplaceAllString(path, "")
	secret, err := client.Logical().ReadWithContext(ctx, mount+"/cert/"+serial)
	if err != nil || secret == nil {
		return false
	}

	revokedAt, _ := secret.Data["revocation_time"].(json.Number)
	return revokedAt != "" && revokedAt != "0"
}

// issuePath matches the path of a PKI issue endpoint. The match excludes the mount path.
var issuePath = regexp.MustCompile(`(/issuer/[^/]+)?/issue/[^/]+$`)

func pemBundle(secret *api.Secret) []byte {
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
		block, text = pem.Decode(text)
		if block == nil {
			break
		}

		part := string(pem.EncodeToMemory(block))
		if block.Type != "CERTIFICATE" {
			pems.Key = part
			continue
		}

		parsed, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return pems, nil, err
		}

		switch {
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
		return pems, nil, errors.New("no leaf certificate found")
	}
	return pems, leaf, nil
}

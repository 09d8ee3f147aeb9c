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
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/client/throttle"
)

// errUnusable is permanent (see IsPermanent) so that the store does not retry quickly. Each retry may issue another
// certificate.
var errUnusable = errors.New("the response is not a usable certificate")

// refreshCertificate supplies a certificate to the templates, and blocks until the certificate is due for replacement. The first
// call reuses the certificate in the template's files if it is still valid. Logging in again replaces only a certificate with a
// lease, which the server revokes when the previous token expires.
func (s *Store) refreshCertificate(client *api.Client, src *source, tokenChanged <-chan struct{}) error {
	pems, due := s.existingCertificate(src) // a due time that is zero or past means that a new certificate is needed
	current := issuedValue{value: pems, due: due}
	reused := time.Until(due) > 0

	inherited, usable := s.takeInherited(src, client.Token())
	switch {
	case usable:
		current = inherited
	case inherited.token != "":
		current.due = time.Time{} // its lease belongs to the previous token
	case reused:
		if isFromOtherMount(src.ctx, client, src.path, pems) || isRevoked(src.ctx, client, src.path, pems) {
			current.due = time.Time{}
		}
	}

	if time.Until(current.due) <= 0 {
		issued, err := s.issueCertificate(client, src)
		if err != nil {
			return err
		}
		current = issued
		reused = false
	}
	s.publishIssued(src, current)

	switch {
	case current.token != "":
		s.watchCertificate(client, src, current, tokenChanged)
	case reused:
		// It may have a lease that belongs to the previous agent's token. The server revokes a token's leases in the background, possibly
		// after the first check.
		s.watchCertificate(client, src, current, nil)
	default:
		timing.Sleep(src.ctx, time.Until(current.due))
	}
	return nil
}

func (s *Store) issueCertificate(client *api.Client, src *source) (issuedValue, error) {
	secret, err := client.Logical().WriteWithContext(src.ctx, src.path, src.requestBody(false))
	if err != nil {
		return issuedValue{}, err
	}
	src.issues.Record()
	if secret == nil {
		return issuedValue{}, notFoundError{src.path}
	}

	pems, leaf, err := parsePEM(pemBundle(secret))
	if err != nil {
		return issuedValue{}, fmt.Errorf("%w: %w", errUnusable, err)
	}

	// Measure the lifetime from now. NotBefore is backdated, so a due time measured from NotBefore could already be in the past.
	lifetime := min(time.Until(leaf.NotAfter), leaf.NotAfter.Sub(leaf.NotBefore))
	issued := issuedValue{value: pems}
	if secret.LeaseID != "" {
		issued.token = client.Token()
		lifetime = min(lifetime, orNever(throttle.Seconds(secret.LeaseDuration)))
	}
	issued.due = time.Now().Add(s.replaceAfter(lifetime))
	return issued, nil
}

// watchCertificate blocks until a certificate is due or revoked, tokenChanged is closed, or the source is stopped.
func (s *Store) watchCertificate(client *api.Client, src *source, current issuedValue, tokenChanged <-chan struct{}) {
	var backoff time.Duration
	for time.Until(current.due) > 0 {
		backoff = timing.NextBackoff(backoff, time.Second, max(time.Second, s.config.Interval))
		select {
		case <-time.After(min(remote.Jitter(backoff), time.Until(current.due))):
		case <-tokenChanged:
			return
		case <-src.ctx.Done():
			return
		}

		if isRevoked(src.ctx, client, src.path, current.value.(dependency.PemEncoded)) {
			return
		}
	}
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

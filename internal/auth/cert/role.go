package cert

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	roleFolder = "cert/" // + name
	// maxCertificates bounds a role's PEM, in certificates.
	maxCertificates = 50
)

// role says whose certificates may log in, as it is stored. All lists of what is allowed hold patterns; an empty one allows any.
type role struct {
	Certificate        string   `json:"certificate" answer:"In PEM." help:"Certificates to trust, in PEM: either the clients' CA or the client certificates themselves."`
	DisplayName        string   `json:"display_name" help:"Display name of the tokens. The default is the role's name."`
	Names              []string `json:"allowed_names" help:"Deprecated: one of these names must match the certificate's common name, one of its DNS names or one of its email addresses. * is a wildcard."`
	CommonNames        []string `json:"allowed_common_names" help:"The certificate must have one of these common names. * is a wildcard."`
	DNSNames           []string `json:"allowed_dns_sans" help:"The certificate must have one of these DNS names."`
	Emails             []string `json:"allowed_email_sans" help:"The certificate must have one of these email addresses."`
	URIs               []string `json:"allowed_uri_sans" help:"The certificate must have one of these URIs."`
	Units              []string `json:"allowed_organizational_units" help:"The certificate must have one of these organizational units."`
	Organizations      []string `json:"allowed_organizations,omitempty" api:"null" help:"The certificate must have one of these organizations."`
	RequiredExtensions []string `json:"required_extensions" help:"The certificate must have all of these extensions. Give each extension as OID:PATTERN, or as hex:OID:PATTERN to match its value in hexadecimal."`
	MetadataExtensions []string `json:"allowed_metadata_extensions" help:"OIDs of the extensions to copy into the token's metadata."`
	ocspConfig
	Token auth.Token `json:"token" old:"policies,ttl,max_ttl,period,bound_cidrs"`

	roots      *x509.CertPool      // the authorities of Certificate
	cas        []*x509.Certificate // the same, as a list
	themselves []*x509.Certificate // the others
	extensions []extensionRule     // of RequiredExtensions
}

// roleInfo names a role's answer in the OpenAPI document.
type roleInfo role

func decodeRole(b []byte) (*role, error) {
	r := &role{}
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("cert: decode role: %w", err)
	}
	return r, r.compile()
}

// compile parses what the role holds as text.
func (r *role) compile() error {
	certs, err := parseCertificates(r.Certificate, usertext.Clients)
	if err != nil {
		return err
	}
	r.roots, r.themselves = x509.NewCertPool(), nil
	r.cas = nil
	for _, c := range certs {
		if c.IsCA {
			r.roots.AddCert(c)
			r.cas = append(r.cas, c)
		} else {
			r.themselves = append(r.themselves, c)
		}
	}
	if err := r.ocspConfig.compile(); err != nil {
		return err
	}
	r.extensions = nil
	for _, text := range r.RequiredExtensions {
		e, err := parseExtension(text)
		if err != nil {
			return err
		}
		r.extensions = append(r.extensions, e)
	}
	return nil
}

// parseCertificates reads PEM certificates and nothing else. It tolerates a damaged block, because stored roles
// may have one; update refuses new ones.
func parseCertificates(text string, purpose usertext.Purpose) ([]*x509.Certificate, error) {
	certs, err := usertext.Certificates(text, purpose)
	if err != nil && (len(certs) == 0 || !unreadable(err)) {
		return nil, fmt.Errorf("failed to parse certificate: %w", err)
	}
	if len(certs) > maxCertificates {
		return nil, fmt.Errorf("more than %d certificates were given: use several roles", maxCertificates)
	}
	return certs, nil
}

// unreadable reports whether err is about a block that encoding/pem may skip. An encrypted key is one if it is indented.
func unreadable(err error) bool {
	return errors.Is(err, usertext.ErrDamaged) || errors.Is(err, usertext.ErrEncrypted)
}

// writeRole makes a role, or changes what the caller gives of one.
func (m *Method) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return m.roles.Write(ctx, req, param.New[role](), func(r *role) ([]string, error) {
		before := r.Token
		err := r.update(req.Data)
		r.DisplayName = cmp.Or(r.DisplayName, req.Data.String("name"))
		return r.Token.Warnings(m.mount, before), err
	})
}

func (r *role) update(d engine.Data) error {
	for _, name := range []string{"certificate", "ocsp_ca_certificates"} {
		if _, err := usertext.Blocks(d.String(name)); unreadable(err) {
			return engine.Invalidf("failed to parse %s: %v", name, err)
		}
	}
	if err := param.Update(d, r); err != nil {
		return err
	}
	for _, text := range r.MetadataExtensions {
		if _, err := parseOID(text); err != nil {
			return engine.Invalidf("allowed_metadata_extensions: %v", err)
		}
	}
	if err := r.compile(); err != nil {
		return engine.Invalidf("%v", err)
	}
	return r.Token.Complete()
}

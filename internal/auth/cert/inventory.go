package cert

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
)

// VisitRoles implements engine.RoleLister.
func (m *Method) VisitRoles(ctx context.Context, req *engine.Request, visit func(engine.Role) error) error {
	return m.roles.Visit(ctx, req, func(name string, r *role) error {
		out := r.Token.Role("certs/", name)
		auth.Bind(&out, map[string][]string{
			"allowed_names":                r.Names,
			"allowed_common_names":         r.CommonNames,
			"allowed_dns_sans":             r.DNSNames,
			"allowed_email_sans":           r.Emails,
			"allowed_uri_sans":             r.URIs,
			"allowed_organizational_units": r.Units,
			"allowed_organizations":        r.Organizations,
		}, true)
		auth.DescribeLogin(&out, func(sample string) *engine.Grant { return r.grant(name, r.sampleCertificate(sample)) })
		return visit(out)
	})
}

// sampleCertificate returns a certificate that has sample in every attribute that a login by r reads.
func (r *role) sampleCertificate(sample string) *x509.Certificate {
	id := []byte(sample)
	c := &x509.Certificate{
		Subject:        pkix.Name{CommonName: sample},
		SerialNumber:   new(big.Int).SetBytes(id),
		SubjectKeyId:   id,
		AuthorityKeyId: id,
	}

	value, _ := asn1.Marshal(sample) // a string always encodes
	for _, text := range r.MetadataExtensions {
		if oid, err := parseOID(text); err == nil {
			c.Extensions = append(c.Extensions, pkix.Extension{Id: oid, Value: value})
		}
	}
	return c
}

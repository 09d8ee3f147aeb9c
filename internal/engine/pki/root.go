package pki

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"net"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/usertext"
)

// caFields are the parameters of the certificate of a CA.
func caFields() []engine.Field {
	list := func(name, help string) engine.Field {
		return engine.Field{Name: name, Type: engine.StringList, Help: help}
	}
	return slices.Concat(nameFields(), param.Fields[subject](), lifetimeFields(), param.Fields[signatureOptions](), []engine.Field{formatField(),
		{Name: "not_before_duration", Type: engine.Duration, Help: "Backdate the certificate by this much. The default is 30s."},
		{Name: "max_path_length", Type: engine.Int, Default: int64(-1), Help: "Maximum number of intermediate CAs below this CA. -1 sets no limit, but any limit of the signing CA still applies."},
		list("key_usage", "Key usages in addition to CertSign and CRLSign. Only DigitalSignature can be added; other values are ignored."),
		list("permitted_dns_domains", "DNS domains that this CA may issue certificates for."), list("excluded_dns_domains", "DNS domains that this CA must not issue certificates for."),
		list("permitted_ip_ranges", "IP ranges, in CIDR notation, that this CA may issue certificates for."), list("excluded_ip_ranges", "IP ranges, in CIDR notation, that this CA must not issue certificates for."),
		list("permitted_email_addresses", "E-mail addresses that this CA may issue certificates for."), list("excluded_email_addresses", "E-mail addresses that this CA must not issue certificates for."),
		list("permitted_uri_domains", "URI domains that this CA may issue certificates for."), list("excluded_uri_domains", "URI domains that this CA must not issue certificates for."),
	})
}

// authorityHandlers make and sign the certificates of authorities.
type authorityHandlers struct {
	keys    *keyStore
	issuers *issuerStore
	lists   *revocationLists
	signers *signers
}

// authorityRoutes make certificates of CAs.
func (h *authorityHandlers) routes() []engine.Route {
	source := append([]engine.Field{{Name: "key_name", Help: "Name for the generated key."}, {Name: "key_ref", Default: "default", Help: "Name or ID of the key to use when type is \"existing\"."}, privateFormatField()}, append(managedKeyFields(), kindFields()...)...)
	kind := typeField("\"internal\" generates a private key that is never returned. \"exported\" generates a private key and returns it. \"existing\" uses the key that key_ref names.")
	named := engine.Field{Name: "issuer_name", Help: "Name of the issuer."}
	root := slices.Concat([]engine.Field{kind, named}, source, caFields())
	request := slices.Concat(source, nameFields(), param.Fields[subject](), param.Fields[signatureOptions](), []engine.Field{formatField(),
		{Name: "add_basic_constraints", Type: engine.Bool, Help: "Add the basic constraints extension, which marks the CSR as a CA request. Active Directory requires this extension."},
		{Name: "key_usage", Type: engine.StringList, Help: "Key usages to request."},
		{Name: "ttl", Type: engine.Duration, Help: "Without effect: the signing CA sets the lifetime."},
		{Name: "not_after", Help: "Without effect: the signing CA sets the expiry."},
		{Name: "not_before_duration", Type: engine.Duration, Help: "Without effect: the signing CA sets the start time."}})
	sign := slices.Concat([]engine.Field{{Name: "csr", Required: true, Help: "The CSR to sign, in PEM format."}}, caFields(), []engine.Field{
		{Name: "use_csr_values", Type: engine.Bool, Help: "Use the subject, SANs and extensions from the CSR."},
		{Name: "issuer_name", Help: "Without effect: this endpoint creates no issuer. Name the issuer after you import the signed certificate."},
		{Name: "private_key_format", Help: "Without effect: the response contains no private key."},
		{Name: "skid", Help: "Subject key identifier, in hex. By default, it is computed from the key."},
		{Name: "enforce_leaf_not_after_behavior", Type: engine.Bool, Help: "If the issuer's leaf_not_after_behavior is \"err\", reject a certificate that would outlive the issuer. By default, such a certificate is truncated."},
		{Name: "remove_roots_from_chain", Type: engine.Bool, Help: "Omit self-signed root certificates from the returned chain."}})
	self := []engine.Field{{Name: "certificate", Required: true, Help: "A self-signed certificate in PEM format."},
		{Name: "require_matching_certificate_algorithms", Type: engine.Bool, Help: "Require the certificate's key to have the same type as the issuer's key."}}
	const makes, asks, signs, crosses = "Generate a self-signed root CA.", "Generate a CSR for an intermediate CA.", "Sign the CSR of an intermediate CA.", "Cross-sign a self-signed CA certificate. Clients that trust the signing issuer then also trust the cross-signed CA."
	issuer := ref("issuer_ref")
	return []engine.Route{
		{Path: "root/generate/{type}", Help: makes, Fields: root, Answers: engine.Answers{engine.Update: rootInfo{}}, Write: h.generateRoot("")},
		{Path: "issuers/generate/root/{type}", Help: makes, Fields: root, Answers: engine.Answers{engine.Update: rootInfo{}}, Write: h.generateRoot("")},
		{Path: "root/rotate/{type}", Help: makes + ` The issuer's name defaults to "next".`, Fields: root, Answers: engine.Answers{engine.Update: rootInfo{}}, Write: h.generateRoot("next")},
		{Path: "intermediate/generate/{type}", Help: asks, Fields: append([]engine.Field{kind}, request...), Answers: engine.Answers{engine.Update: requestInfo{}}, Write: h.generateRequest},
		{Path: "issuers/generate/intermediate/{type}", Help: asks, Fields: append([]engine.Field{kind}, request...), Answers: engine.Answers{engine.Update: requestInfo{}}, Write: h.generateRequest},
		{Path: "intermediate/cross-sign", Help: asks, Fields: append([]engine.Field{{Name: "type", Default: "existing", Help: "The value \"existing\" uses the key that key_ref names."}, {Name: "exported", Help: "Old name for the type parameter. If set, it must have the same value as the type parameter."}}, request...), Answers: engine.Answers{engine.Update: requestInfo{}}, Write: h.generateRequest},
		{Path: "root/sign-intermediate", Help: signs, Fields: append(slices.Clip(sign), bodyIssuer), Answers: engine.Answers{engine.Update: certificateInfo{}}, Write: h.signIntermediate},
		{Path: "issuer/{issuer_ref}/sign-intermediate", Help: signs, Fields: append(slices.Clip(sign), issuer), Answers: engine.Answers{engine.Update: certificateInfo{}}, Write: h.signIntermediate},
		{Path: "root/sign-self-issued", Help: crosses, Fields: append(slices.Clip(self), bodyIssuer), Sudo: true, Answers: engine.Answers{engine.Update: crossInfo{}}, Write: h.signSelfIssued},
		{Path: "issuer/{issuer_ref}/sign-self-issued", Help: crosses, Fields: append(slices.Clip(self), issuer), Answers: engine.Answers{engine.Update: crossInfo{}}, Write: h.signSelfIssued},
	}
}

// caTemplate is the certificate of a CA as d asks for it, without names and life.
func caTemplate(d engine.Data) (*x509.Certificate, error) {
	t := &x509.Certificate{
		IsCA: true, BasicConstraintsValid: true, MaxPathLen: -1, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, Subject: parseSubject(d),
		PermittedDNSDomains: d.Strings("permitted_dns_domains"), ExcludedDNSDomains: d.Strings("excluded_dns_domains"),
		PermittedEmailAddresses: d.Strings("permitted_email_addresses"), ExcludedEmailAddresses: d.Strings("excluded_email_addresses"),
		PermittedURIDomains: d.Strings("permitted_uri_domains"), ExcludedURIDomains: d.Strings("excluded_uri_domains"),
	}
	if n := d.Int("max_path_length"); n >= 0 {
		t.MaxPathLen, t.MaxPathLenZero = int(n), n == 0
	} else if n < -1 {
		return nil, engine.Invalidf("max_path_length must be 0 or more, or -1 for no limit")
	}
	usage, err := parseKeyUsage(d.Strings("key_usage"))
	if err != nil {
		return nil, err
	}
	t.KeyUsage |= usage & x509.KeyUsageDigitalSignature
	for name, at := range map[string]*[]*net.IPNet{"permitted_ip_ranges": &t.PermittedIPRanges, "excluded_ip_ranges": &t.ExcludedIPRanges} {
		for _, s := range d.Strings(name) {
			_, block, err := net.ParseCIDR(s)
			if err != nil {
				return nil, engine.Invalidf("invalid %s %q: it must be in CIDR notation, such as 192.0.2.0/24", name, s)
			}
			*at = append(*at, block)
		}
	}
	t.PermittedDNSDomainsCritical = len(t.PermittedDNSDomains)+len(t.ExcludedDNSDomains)+len(t.PermittedIPRanges)+len(t.ExcludedIPRanges)+
		len(t.PermittedEmailAddresses)+len(t.ExcludedEmailAddresses)+len(t.PermittedURIDomains)+len(t.ExcludedURIDomains) > 0
	return t, nil
}

// putNames gives t the names that d asks for, which no role restricts.
// usual is the common name if d has none.
func putNames(t *x509.Certificate, d engine.Data, usual string) error {
	n, err := parseNames(d)
	if err != nil {
		return err
	}
	n.common = cmp.Or(n.common, usual)
	if t.IsCA && n.common == "" && len(t.Subject.ToRDNSequence()) == 0 {
		return engine.Invalidf("a CA needs a subject: set common_name")
	}
	if !d.Bool("exclude_cn_from_sans") {
		n.addCommon()
	}
	return n.put(t)
}

// generateRoot makes a CA that signs itself; an unnamed one is called usual, if that name is free.
func (h *authorityHandlers) generateRoot(usual string) engine.Handler {
	return func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		form, err := parseForm(req.Data)
		if err != nil {
			return nil, err
		}
		name := req.Data.String("issuer_name")
		var resp *engine.Response
		_, err = configure(ctx, req.Storage, func(c *config) error {
			if name == "" && c.issuer(usual) == nil {
				name = usual
			}
			if err := c.checkIssuerName(name, ""); err != nil {
				return err
			}
			t, warnings, err := rootTemplate(req, c)
			if err != nil {
				return err
			}
			how, err := parseSignature(req.Data)
			if err != nil {
				return err
			}
			k, err := h.keys.newKey(ctx, req, c)
			if err != nil {
				return err
			}
			cert, err := selfSign(t, k, how)
			if err != nil {
				return err
			}
			i, err := c.addIssuer(req.Storage, cert, name, algorithmName(cert.SignatureAlgorithm))
			if err != nil {
				return err
			}
			c.prefer(i)
			if err := keep(req.Storage, cert, i.authority()); err != nil {
				return err
			}
			if err := h.issuers.rechain(ctx, req.Storage, c); err != nil {
				return err
			}
			var shown crypto.Signer
			if req.Data.String("type") == "exported" {
				shown = k.Signer
			}
			data, err := form.certificate(cert, []*issuer{i}, shown)
			if err != nil {
				return err
			}
			delete(data, "ca_chain")
			data["issuer_id"], data["issuer_name"], data["key_id"], data["key_name"] = i.ID, i.Name, k.ID, k.Name
			resp = &engine.Response{Data: data, Warnings: warnings}
			return h.lists.listAll(ctx, req, c)
		})
		return resp, err
	}
}

// rootTemplate is the certificate of the root that req asks for.
func rootTemplate(req *engine.Request, c *config) (*x509.Certificate, []string, error) {
	t, err := caTemplate(req.Data)
	if err != nil {
		return nil, nil, err
	}
	if err := putNames(t, req.Data, ""); err != nil {
		return nil, nil, err
	}
	l, err := parseLifetime(req)
	if err != nil {
		return nil, nil, err
	}
	l.anyUntil = true
	warnings, err := l.within(t, nil, "")
	if err != nil {
		return nil, nil, err
	}
	warnings = append(warnings, ignoredUsageWarnings(req.Data, t)...)

	// A root has no ID before it is signed, so it gets no URLs if a template needs that, or a setting that is missing.
	const noID = "{{issuer_id}}"
	at, err := c.URLs.filled(c, noID)
	if err != nil || strings.Contains(strings.Join(slices.Concat(at.Issuing, at.CRL, at.Delta, at.OCSP), " "), noID) {
		return t, warnings, nil
	}
	return t, warnings, at.put(t)
}

// selfSign completes t as a self-signed certificate for k.
func selfSign(t *x509.Certificate, k *key, how signature) (*x509.Certificate, error) {
	var err error
	if t.SubjectKeyId, err = keyID(k.Public()); err != nil {
		return nil, err
	}
	t.AuthorityKeyId = t.SubjectKeyId
	t.SerialNumber, t.SignatureAlgorithm = newSerial(), how.algorithm(k.Public())
	cert, err := createCertificate(t, t, k.Public(), k.Signer)
	if err != nil {
		return nil, err
	}
	return cert, cert.CheckSignatureFrom(cert)
}

func (h *authorityHandlers) generateRequest(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if kind := req.Data.String("exported"); kind != "" && kind != req.Data.String("type") {
		return nil, engine.Invalidf("the \"exported\" parameter is %q, but the \"type\" parameter has a different value: set only \"type\"", kind)
	}
	form, err := parseForm(req.Data)
	if err != nil {
		return nil, err
	}
	how, err := parseSignature(req.Data)
	if err != nil {
		return nil, err
	}
	names := &x509.Certificate{Subject: parseSubject(req.Data)}
	if err := putNames(names, req.Data, ""); err != nil {
		return nil, err
	}
	t := &x509.CertificateRequest{Subject: names.Subject, DNSNames: names.DNSNames, EmailAddresses: names.EmailAddresses, IPAddresses: names.IPAddresses, URIs: names.URIs, ExtraExtensions: names.ExtraExtensions}
	if err := putAsked(t, req.Data); err != nil {
		return nil, err
	}
	var k *key
	_, err = configure(ctx, req.Storage, func(c *config) error { k, err = h.keys.newKey(ctx, req, c); return err })
	if err != nil {
		return nil, err
	}
	t.SignatureAlgorithm = how.algorithm(k.Public())
	der, err := x509.CreateCertificateRequest(rand.Reader, t, k.Signer)
	if err != nil {
		return nil, engine.Invalidf("unable to create the CSR: %v", err)
	}
	data := map[string]any{"csr": form.text("CERTIFICATE REQUEST", der), "key_id": k.ID, "key_name": k.Name}
	var shown crypto.Signer
	if req.Data.String("type") == "exported" {
		shown = k.Signer
		if err := form.putPrivate(data, shown); err != nil {
			return nil, err
		}
	}
	if form.bundle {
		data["csr"], err = form.bundled(pemText("CERTIFICATE REQUEST", der), shown)
	}
	return &engine.Response{Data: data}, err
}

// putAsked adds the extensions that d wants asked for to a request.
func putAsked(t *x509.CertificateRequest, d engine.Data) error {
	if d.Bool("add_basic_constraints") {
		der, err := asn1.Marshal(struct{ IsCA bool }{true})
		if err != nil {
			return err
		}
		t.ExtraExtensions = append(t.ExtraExtensions, pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Critical: true, Value: der})
	}
	usage, err := parseKeyUsage(d.Strings("key_usage"))
	if err != nil || usage == 0 {
		return err
	}
	var bits asn1.BitString // RFC 5280, 4.2.1.3: the first bit is DigitalSignature
	for i := range 9 {
		if usage&(1<<i) != 0 {
			for len(bits.Bytes) <= i/8 {
				bits.Bytes = append(bits.Bytes, 0)
			}
			bits.Bytes[i/8] |= 0x80 >> (i % 8)
			bits.BitLength = i + 1
		}
	}
	der, err := asn1.Marshal(bits)
	t.ExtraExtensions = append(t.ExtraExtensions, pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 15}, Critical: true, Value: der})
	return err
}

// signerOf is the issuer that req names, or the default.
func (h *authorityHandlers) signerOf(ctx context.Context, req *engine.Request) (*signer, error) {
	return h.signers.requested(ctx, req, "default")
}

func (h *authorityHandlers) signIntermediate(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	d := req.Data
	form, err := parseForm(d)
	if err != nil {
		return nil, err
	}
	how, err := parseSignature(d)
	if err != nil {
		return nil, err
	}
	csr, err := parseCSR(d.String("csr"))
	if err != nil {
		return nil, err
	}
	if err := (&role{KeyType: "any"}).checkKey(csr.PublicKey); err != nil {
		return nil, err
	}
	s, err := h.signerOf(ctx, req)
	if err != nil {
		return nil, err
	}
	t, err := intermediate(d, csr)
	if err != nil {
		return nil, err
	}
	if err := s.bound(t); err != nil {
		return nil, err
	}
	l, err := parseLifetime(req)
	if err != nil {
		return nil, err
	}
	l.anyUntil = true
	behavior := s.Outlive
	if behavior == outliveErr && !d.Bool("enforce_leaf_not_after_behavior") {
		behavior = outliveTruncate
	}
	warnings, err := l.within(t, s.cert, behavior)
	if err != nil {
		return nil, err
	}
	warnings = append(warnings, ignoredUsageWarnings(d, t)...)
	if d.Bool("use_csr_values") {
		warnings = append(warnings, ignoredNameWarnings(d, t, "put the names into the CSR, or omit use_csr_values")...)
	}

	cert, err := s.sign(t, csr.PublicKey, how)
	if err != nil {
		return nil, err
	}
	if err := keep(req.Storage, cert, s.authority()); err != nil {
		return nil, err
	}
	data, err := form.certificate(cert, s.chain, nil)
	if err != nil {
		return nil, err
	}
	if chain, ok := data["ca_chain"].([]string); ok { // what set-signed wants, and what the new CA shows its clients
		data["ca_chain"] = append([]string{form.text("CERTIFICATE", cert.Raw)}, chain...)
	}
	return &engine.Response{Data: data, Warnings: warnings}, nil
}

// intermediate is the certificate of a CA for a request, without its life.
func intermediate(d engine.Data, csr *x509.CertificateRequest) (*x509.Certificate, error) {
	t, err := caTemplate(d)
	if err != nil {
		return nil, err
	}
	if id := d.String("skid"); id != "" {
		if t.SubjectKeyId, err = hex.DecodeString(strings.NewReplacer(":", "", "-", "").Replace(id)); err != nil || len(t.SubjectKeyId) == 0 {
			return nil, engine.Invalidf("skid must be hex")
		}
	}
	if !d.Bool("use_csr_values") {
		return t, putNames(t, d, csr.Subject.CommonName)
	}
	t.RawSubject, t.Subject = csr.RawSubject, csr.Subject
	t.DNSNames, t.EmailAddresses, t.IPAddresses, t.URIs = csr.DNSNames, csr.EmailAddresses, csr.IPAddresses, csr.URIs
	usage := asn1.ObjectIdentifier{2, 5, 29, 15}
	for _, e := range csr.Extensions {
		if e.Id.Equal(usage) {
			var bits asn1.BitString
			if _, err := asn1.Unmarshal(e.Value, &bits); err != nil {
				return nil, engine.Invalidf("the key usage in the CSR could not be parsed")
			}
			for i := range 9 {
				t.KeyUsage |= x509.KeyUsage(bits.At(i)) << i
			}
			continue
		}
		if !slices.ContainsFunc(oidsOfIssuer(), e.Id.Equal) && !slices.ContainsFunc(t.ExtraExtensions, func(x pkix.Extension) bool { return x.Id.Equal(e.Id) }) {
			t.ExtraExtensions = append(t.ExtraExtensions, e)
		}
	}
	return t, nil
}

// bound holds the path length of t, a CA below s, to that of s.
func (s *signer) bound(t *x509.Certificate) error {
	most := s.cert.MaxPathLen
	if most < 0 || most == 0 && !s.cert.MaxPathLenZero {
		return nil
	}
	if most == 0 {
		return engine.Invalidf("issuer %s may sign only leaf certificates, because its max_path_length is 0: sign the new CA with an issuer higher in the chain", s.ID)
	}
	if t.MaxPathLen > most-1 {
		return engine.Invalidf("max_path_length %d is too high for the signing certificate, whose max_path_length is %d", t.MaxPathLen, most)
	}
	if t.MaxPathLen < 0 {
		t.MaxPathLen, t.MaxPathLenZero = most-1, most == 1
	}
	return nil
}

func (h *authorityHandlers) signSelfIssued(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	block, err := usertext.OneBlock(req.Data.String("certificate"))
	if err != nil {
		return nil, engine.Invalidf("certificate must be a single certificate in PEM format: %v", err)
	}
	given, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, engine.Invalidf("the certificate could not be parsed")
	}
	switch {
	case !given.BasicConstraintsValid || !given.IsCA:
		return nil, engine.Invalidf("certificate is not a CA certificate: this endpoint cross-signs only root CA certificates")
	case !selfSigned(given):
		return nil, engine.Invalidf("certificate is not self-signed: to sign an intermediate CA, send its CSR to the sign-intermediate endpoint")
	}
	s, err := h.signerOf(ctx, req)
	if err != nil {
		return nil, err
	}
	if req.Data.Bool("require_matching_certificate_algorithms") && kindOf(given.PublicKey).name != s.key.Type {
		return nil, engine.Invalidf("the certificate's key type does not match the issuer's key type, %s", s.key.Type)
	}
	t := *given
	t.ExtraExtensions, t.AuthorityKeyId = nil, nil
	if err := s.bound(&t); err != nil {
		return nil, err
	}
	cert, err := s.sign(&t, given.PublicKey, signature{})
	if err != nil {
		return nil, err
	}
	if err := keep(req.Storage, cert, s.authority()); err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"certificate": pemText("CERTIFICATE", cert.Raw), "issuing_ca": s.pem}}, nil
}

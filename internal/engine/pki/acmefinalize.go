package pki

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// certOwnerPrefix: acme/cert/<serial in hex> records the account that ordered the certificate.
const certOwnerPrefix = "acme/cert/"

type certOwner struct {
	Account    string `json:"account"`
	ReplacedBy string `json:"replaced_by,omitempty"` // ID of the latest renewal order for the certificate
}

// names returns the certificate's names: the order's DNS names and IP addresses, and no other subject information.
func (o *acmeOrder) names(common string) *names {
	n := &names{common: common}
	for _, authz := range o.Authorizations {
		if authz.Type == "ip" {
			ip := net.ParseIP(authz.Value)
			if v4 := ip.To4(); v4 != nil {
				ip = v4
			}
			n.ips = append(n.ips, ip)
		} else {
			n.dns = append(n.dns, authz.name())
		}
	}
	return n
}

// checkCSRNames checks that a CSR and the ACME order have exactly the same names. It returns the common name for the certificate.
func (o *acmeOrder) checkCSRNames(csr *x509.CertificateRequest) (string, error) {
	requested, err := namesOf(csr)
	if err != nil {
		return "", asProblem(badCSR, err)
	}
	if len(requested.emails)+len(requested.uris)+len(requested.other)+len(requested.userIDs) > 0 {
		return "", problemf(badCSR, "the CSR may contain only DNS names and IP addresses, because ACME validates no other names")
	}

	var want, got []string
	for _, authz := range o.Authorizations {
		want = append(want, authz.name())
	}
	for _, name := range requested.dns {
		got = append(got, strings.ToLower(name))
	}
	for _, ip := range requested.ips {
		got = append(got, ip.String())
	}
	common := strings.ToLower(requested.common)
	if common != "" {
		got = append(got, common)
	}

	slices.Sort(want)
	want = slices.Compact(want)
	slices.Sort(got)
	got = slices.Compact(got)
	if !slices.Equal(want, got) {
		return "", problemf(badCSR, "the CSR must contain exactly the names that the ACME order lists: %s", strings.Join(want, ", "))
	}

	if len(common) > 64 || net.ParseIP(common) != nil {
		common = "" // the SANs still contain the name, and TLS clients check only the SANs
	}
	return common, nil
}

func (h *acme) finalize(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	o, err := v.loadOrder(ctx, v.Data.String("order_id"))
	if err != nil {
		return nil, err
	}

	var in struct {
		CSR string `json:"csr"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}
	if state := o.state(); state != ready {
		return nil, problemf(orderNotReady,
			"the order is %s: it can be finalized only after all its names are validated, and only once", state)
	}

	der, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(in.CSR, "="))
	if err != nil || len(der) == 0 {
		return nil, problemf(badCSR, "csr must be base64url-encoded DER")
	}
	csr, err := parseCSR(pemText("CERTIFICATE REQUEST", der))
	if err != nil {
		return nil, asProblem(badCSR, err)
	}

	if isCA(csr) {
		return nil, problemf(badCSR, "the CSR requests a CA certificate")
	}
	if samePublic(csr.PublicKey, v.key.Key) {
		return nil, problemf(badCSR, "the certificate's key must differ from the account key")
	}
	common, err := o.checkCSRNames(csr)
	if err != nil {
		return nil, err
	}

	cert, s, err := h.issue(ctx, v, o, o.names(common), csr)
	if err != nil {
		return nil, asProblem(badCSR, err)
	}

	o.Status = valid
	o.Serial = hex.EncodeToString(cert.SerialNumber.Bytes())
	o.Issuer = s.ID
	o.Expires = cert.NotAfter.Unix()
	v.Due.Add(o.Expires, o.dueID())
	if err := keep(v.Storage, cert, s.authority()); err != nil {
		return nil, err
	}
	if err := storage.PutJSON(v.Storage, certOwnerPrefix+o.Serial, certOwner{Account: o.account}); err != nil {
		return nil, err
	}
	return o.response(v, http.StatusOK), storage.PutJSON(v.Storage, o.storageKey(), o)
}

// issue signs a certificate for validated names, using the directory's role and issuer.
func (h *acme) issue(
	ctx context.Context, v *acmeRequest, o *acmeOrder, n *names, csr *x509.CertificateRequest,
) (*x509.Certificate, *signer, error) {
	r, issuerRef, err := h.roleAndIssuer(ctx, v, o.Profile)
	if err != nil {
		return nil, nil, err
	}
	if err := r.checkKey(csr.PublicKey); err != nil {
		return nil, nil, err
	}
	if n.common == "" {
		r = r.withOptionalCommonName() // ACME clients may omit the common name, in line with RFC 9525
	}
	if err := r.check(n); err != nil {
		return nil, nil, err
	}

	s, err := h.issuing.signers.signer(ctx, v.Storage, issuerRef, useIssuing)
	if err != nil {
		return nil, nil, err
	}

	tmpl, err := r.template()
	if err != nil {
		return nil, nil, err
	}
	settings := v.config.acme()
	if !settings.RoleUsages {
		tmpl.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
		tmpl.UnknownExtKeyUsage = nil
	}
	if err := n.put(tmpl); err != nil {
		return nil, nil, err
	}

	validity, err := r.lifetime(v.Request)
	if err != nil {
		return nil, nil, err
	}

	// ACME's max_ttl caps the role's default and maximum lifetimes.
	limit := orDefault(settings.MaxTTL, acmeTTL)
	validity.usual = min(validity.usual, limit)
	validity.anyUntil = false
	validity.most = min(validity.most, limit)
	if validity.most == 0 {
		validity.most = limit
	}

	behavior := s.Outlive
	if behavior == outliveErr {
		behavior = outliveTruncate // truncate instead of failing, because an ACME client cannot request a shorter lifetime
	}
	if _, err := validity.within(tmpl, s.cert, behavior); err != nil {
		return nil, nil, err
	}

	cert, err := s.sign(tmpl, csr.PublicKey, signature{r.SignatureBits, r.PSS})
	return cert, s, err
}

func (r *role) withOptionalCommonName() *role {
	next := *r
	next.RequireCN = false
	return &next
}

// download returns the certificate and its chain. It omits the root, which clients already trust, unless the root is the issuer.
func (h *acme) download(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	o, err := v.loadOrder(ctx, v.Data.String("order_id"))
	if err != nil {
		return nil, err
	}
	if o.Status != valid {
		return nil, problemf(orderNotReady, "the order has no certificate yet")
	}

	cert, _, err := kept(ctx, v.Storage, o.Serial)
	if err != nil {
		return nil, err
	}
	if cert == nil {
		return nil, orderNotFound()
	}

	var bundle strings.Builder
	bundle.WriteString(pemText("CERTIFICATE", cert.Raw) + "\n")
	if e := v.config.issuer(o.Issuer); e != nil {
		i, err := h.issuing.signers.issuers.load(ctx, v.Storage, e)
		if err != nil {
			return nil, err
		}
		chain, err := h.issuing.signers.issuers.chain(ctx, v.Storage, i)
		if err != nil {
			return nil, err
		}
		for n, link := range chain {
			if n == 0 || !link.isRoot() { // include the issuer even if it is a root, because certbot requires it
				bundle.WriteString(link.pem + "\n")
			}
		}
	}

	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: typePEM, Header: http.Header{}, Body: []byte(bundle.String())}}, nil
}

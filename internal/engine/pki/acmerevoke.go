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
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// validatedPrefix: acme/proved/<account>/<type>:<name> stores the ID of the last order that validated the name.
// This index saves a revocation from reading all of the account's orders.
const validatedPrefix = "acme/proved/"

func validatedKey(account string, id identifier) string {
	return validatedPrefix + account + "/" + id.Type + ":" + id.Value
}

// unindexAuthorizations deletes the index entries that point to the order.
func (o *acmeOrder) unindexAuthorizations(ctx context.Context, v storage.View) error {
	for _, authz := range o.Authorizations {
		if authz.ValidatedAt == 0 {
			continue
		}

		key := validatedKey(o.account, authz.identifier())
		e, err := v.Get(ctx, key)
		if err != nil {
			return err
		}
		if string(e.Value) == o.id {
			v.Delete(key)
		}
	}
	return nil
}

// identifiersOf returns the DNS names and IP addresses of a certificate, including its common name. It sets complete to false
// if the certificate contains an identity that ACME cannot validate, such as an e-mail address or a URI.
func identifiersOf(cert *x509.Certificate) (ids []identifier, complete bool) {
	others, unknown := othersOf(cert.Extensions)
	complete = !cert.IsCA && !unknown && len(others)+len(cert.EmailAddresses)+len(cert.URIs) == 0
	add := func(id identifier) {
		if _, err := id.parse(); err != nil {
			complete = false
			return
		}
		ids = append(ids, identifier{id.Type, strings.ToLower(id.Value)})
	}

	for _, name := range cert.DNSNames {
		add(identifier{"dns", name})
	}
	for _, ip := range cert.IPAddresses {
		add(identifier{"ip", ip.String()})
	}

	for _, attribute := range cert.Subject.Names {
		switch attribute.Type.String() {
		case "2.5.4.3": // common name
			name, _ := attribute.Value.(string)
			if ip := net.ParseIP(name); ip != nil {
				add(identifier{"ip", ip.String()})
			} else {
				add(identifier{"dns", name})
			}
		case "2.5.4.6", "2.5.4.7", "2.5.4.8", "2.5.4.9", "2.5.4.10", "2.5.4.11", "2.5.4.17": // organization and address: set by the role
		default: // ACME cannot validate other attributes, such as a serial number or a user ID
			complete = false
		}
	}
	return ids, complete && len(ids) > 0
}

// isAuthorizedFor reports whether the account has a valid authorization for every identifier in a certificate. A validation older
// than orderTTL is not accepted, because the name may have changed owners since then.
func (v *acmeRequest) isAuthorizedFor(ctx context.Context, cert *x509.Certificate) (bool, error) {
	ids, complete := identifiersOf(cert)
	if v.account == nil || !complete {
		return false, nil
	}

	orders := map[string]*acmeOrder{}
	for _, id := range ids {
		e, err := v.Storage.Get(ctx, validatedKey(v.account.id, id))
		if err != nil {
			return false, err
		}
		if !e.Exists() {
			return false, nil
		}

		o := orders[string(e.Value)]
		if o == nil {
			o = &acmeOrder{account: v.account.id, id: string(e.Value)}
			if _, err := storage.GetJSON(ctx, v.Storage, o.storageKey(), o); err != nil {
				return false, err
			}
			orders[o.id] = o
		}

		recentlyValidated := slices.ContainsFunc(o.Authorizations, func(authz *authorization) bool {
			return authz.identifier() == id && authz.Status == valid && time.Since(time.Unix(authz.ValidatedAt, 0)) < orderTTL
		})
		if !recentlyValidated {
			return false, nil
		}
	}
	return true, nil
}

// revokeCert revokes a certificate (RFC 8555, 7.6). One of three keys must sign the request: the certificate's key, the key of
// the account that ordered the certificate, or the key of an account that has validated all the certificate's names.
func (h *acme) revokeCert(ctx context.Context, v *acmeRequest) (*engine.Response, error) {
	var in struct {
		Certificate string `json:"certificate"`
		Reason      int    `json:"reason"`
	}
	if err := v.decodePayload(&in); err != nil {
		return nil, err
	}
	const maxReason, unassignedReason = 10, 7
	if in.Reason < 0 || in.Reason > maxReason || in.Reason == unassignedReason {
		return nil, problemf(badReason, "the reason must be a code from RFC 5280, section 5.3.1")
	}

	der, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(in.Certificate, "="))
	if err != nil {
		return nil, problemf(malformed, "certificate must be base64url-encoded DER")
	}
	given, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, problemf(malformed, "the certificate could not be parsed")
	}

	serial := hex.EncodeToString(given.SerialNumber.Bytes())
	cert, authority, err := kept(ctx, v.Storage, serial)
	if err != nil {
		return nil, err
	}
	if cert == nil || !cert.Equal(given) {
		return nil, problemf(unauthorized, "the certificate was not issued by this mount")
	}

	var owner certOwner
	if _, err := storage.GetJSON(ctx, v.Storage, certOwnerPrefix+serial, &owner); err != nil {
		return nil, err
	}
	signedByCertificateKey := v.account == nil && samePublic(v.key.Key, cert.PublicKey)
	signedByOwner := v.account != nil && owner.Account == v.account.id
	if !signedByCertificateKey && !signedByOwner {
		authorized, err := v.isAuthorizedFor(ctx, cert)
		if err != nil {
			return nil, err
		}
		if !authorized {
			return nil, problemf(unauthorized, "sign the revocation request with the certificate's private key, "+
				"or with the key of the account that ordered the certificate. "+
				"Another account can revoke the certificate if that account validated all the certificate's names in the last 24 hours. "+
				"Validating names is not enough for a CA certificate, or for a certificate with e-mail addresses or URIs")
		}
	}

	version, err := v.Storage.Version(ctx, revokedPrefix+serial)
	if err != nil {
		return nil, err
	}
	if version != 0 {
		return nil, problemf(alreadyRevoked, "the certificate is already revoked")
	}

	resp := &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: "application/json"}}
	if !cert.NotAfter.After(time.Now()) {
		return resp, nil // an expired certificate needs no revocation
	}
	_, err = revoke(ctx, v.Request, v.config, cert, authority)
	return resp, err
}

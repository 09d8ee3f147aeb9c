package pki

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// maxCertID limits the length of a certificate ID, because orders store the ID. Base64 decoding skips line breaks, so
// without this limit a client could pad a valid ID to any length.
const maxCertID = 512

// renewalShown tells a client when to renew a certificate (RFC 9773).
type renewalShown struct {
	Window struct {
		Start string `json:"start"`
		End   string `json:"end"`
	} `json:"suggestedWindow"`
}

// loadCertificateByID returns a certificate and a hash of its CA's subject and public key. The argument id has the form
// <issuer's key identifier>.<certificate's serial number>, with both parts in base64url.
func loadCertificateByID(ctx context.Context, v storage.View, id string) (*x509.Certificate, string, error) {
	issuer, number, _ := strings.Cut(id, ".")
	keyID, keyErr := base64.RawURLEncoding.DecodeString(issuer)
	digits, serialErr := base64.RawURLEncoding.DecodeString(number)
	if keyErr != nil || serialErr != nil || len(digits) == 0 || len(id) > maxCertID {
		return nil, "", problemf(malformed, "a certificate ID must be the issuer's key identifier and the certificate's serial number, "+
			"each base64url-encoded, joined by a dot")
	}

	serial := serialDigits(hex.EncodeToString(digits))
	cert, authority, err := kept(ctx, v, serial)
	if err != nil {
		return cert, authority, err
	}
	if cert == nil || string(cert.AuthorityKeyId) != string(keyID) {
		notFound := problemf(malformed, "the certificate was not found")
		notFound.Status = http.StatusNotFound
		return cert, authority, notFound
	}
	return cert, authority, nil
}

func (h *acme) renewalInfo(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	v, err := h.resolveDirectory(ctx, req)
	if err != nil {
		return problemResponse(err)
	}
	cert, authority, err := loadCertificateByID(ctx, req.Storage, req.Data.String("cert_id"))
	if err != nil {
		return problemResponse(err)
	}
	inGoodStanding, err := h.inGoodStanding(ctx, v, cert, authority)
	if err != nil {
		return nil, err
	}

	// The window opens when a third of the lifetime is left, and lasts a quarter of that time.
	third := cert.NotAfter.Sub(cert.NotBefore) / 3
	start := cert.NotAfter.Add(-third)
	end := start.Add(third / 4)
	if !inGoodStanding { // a window in the past makes the client renew immediately
		end = time.Now().Add(-time.Minute)
		start = end.Add(-time.Hour)
	}

	var out renewalShown
	out.Window.Start = start.UTC().Format(time.RFC3339)
	out.Window.End = end.UTC().Format(time.RFC3339)
	resp := jsonResponse(http.StatusOK, out)
	if headerAllowed(req, "Retry-After") {
		resp.Raw.Header.Set("Retry-After", "21600")
	}
	return resp, nil
}

// inGoodStanding reports whether a certificate needs no early renewal: it is not revoked, and its CA can still issue
// certificates.
func (h *acme) inGoodStanding(ctx context.Context, v *acmeRequest, cert *x509.Certificate, authority string) (bool, error) {
	version, err := v.Storage.Version(ctx, revokedPrefix+hex.EncodeToString(cert.SerialNumber.Bytes()))
	if err != nil {
		return false, err
	}
	if version != 0 {
		return false, nil // revoked
	}

	for n := range v.config.Issuers {
		i, err := h.issuing.signers.issuers.load(ctx, v.Storage, &v.config.Issuers[n])
		if err != nil {
			return false, err
		}
		if i.authority() == authority && i.may(useIssuing) {
			return true, nil
		}
	}
	return false, nil
}

// recordReplacement records that the order o renews a certificate. No other order may renew that certificate unless o becomes
// invalid (RFC 9773, 5).
func (v *acmeRequest) recordReplacement(ctx context.Context, o *acmeOrder) error {
	cert, _, err := loadCertificateByID(ctx, v.Storage, o.Replaces)
	if err != nil {
		return err
	}

	key := certOwnerPrefix + hex.EncodeToString(cert.SerialNumber.Bytes())
	var owner certOwner
	if _, err := storage.GetJSON(ctx, v.Storage, key, &owner); err != nil {
		return err
	}
	if owner.Account != v.account.id {
		return problemf(unauthorized, "this order cannot replace the certificate, because another account ordered that certificate")
	}

	if owner.ReplacedBy != "" {
		previous := &acmeOrder{account: owner.Account, id: owner.ReplacedBy}
		found, err := storage.GetJSON(ctx, v.Storage, previous.storageKey(), previous)
		if err != nil {
			return err
		}
		if found && previous.state() != invalid {
			return problemf(alreadyReplaced, "another order has already replaced the certificate")
		}
	}

	ids, _ := identifiersOf(cert)
	isInCertificate := func(authz *authorization) bool { return slices.Contains(ids, authz.identifier()) }
	if !slices.ContainsFunc(o.Authorizations, isInCertificate) {
		return problemf(malformed,
			"this order cannot replace the certificate, because that certificate has none of the order's identifiers")
	}

	owner.ReplacedBy = o.id
	return storage.PutJSON(v.Storage, key, owner)
}

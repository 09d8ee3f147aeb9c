package pki

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/usertext"
)

// crlSigning signs CRLs whose contents the caller supplies. It stores nothing.
type crlSigning struct {
	issuers *issuerStore
	lists   *revocationLists
}

func (h *crlSigning) routes() []engine.Route {
	common := []engine.Field{
		ref("issuer_ref"),
		{Name: "crl_number", Type: engine.Int, Required: true, Help: "CRL number."},
		{
			Name:    "delta_crl_base_number",
			Type:    engine.Int,
			Default: int64(-1),
			Help:    "Number of the complete CRL that this delta CRL extends. -1 creates a complete CRL.",
		},
		{Name: "next_update", Type: engine.Duration, Default: crlExpiry, Help: "How long the CRL is valid."},
		{Name: "format", Default: "pem", Help: "Output format: pem, or der for base64-encoded DER."},
	}

	answers := engine.Answers{engine.Update: listShown{}}
	return []engine.Route{
		{
			Path:    "issuer/{issuer_ref}/sign-revocation-list",
			Help:    "Sign a CRL that lists the given certificates.",
			Answers: answers,
			Write:   h.signSuppliedCRL,
			Fields: append(slices.Clip(common),
				engine.Field{
					Name: "revoked_certs",
					Type: engine.Any,
					Help: "Revoked certificates, as a list of objects with serial_number, revocation_time (RFC 3339) and extensions.",
				},
				engine.Field{
					Name: "extensions",
					Type: engine.Any,
					Help: "CRL extensions, as a list of objects. " +
						"Each object has the fields \"id\" (an OID), \"critical\" and \"value\" (base64).",
				}),
		},
		{
			Path:    "issuer/{issuer_ref}/resign-crls",
			Help:    "Combine several CRLs from the same issuer into one signed CRL.",
			Answers: answers,
			Write:   h.mergeCRLs,
			Fields: append(slices.Clip(common),
				engine.Field{Name: "crls", Type: engine.StringList, Required: true, Help: "The CRLs to combine, in PEM format."}),
		},
	}
}

type givenExtension struct {
	ID       string `json:"id"`
	Critical bool   `json:"critical"`
	Value    string `json:"value"`
}

// parseExtensions rejects the OIDs in own, which the server adds itself.
func parseExtensions(given []givenExtension, own ...string) ([]pkix.Extension, error) {
	var out []pkix.Extension
	for _, g := range given {
		id, err := parseOID(g.ID)
		if err != nil {
			return nil, err
		}
		value, err := base64.StdEncoding.DecodeString(g.Value)
		if err != nil {
			return nil, engine.Invalidf("the value of extension %s is not base64", g.ID)
		}

		switch {
		case slices.Contains(own, id.String()):
			return nil, engine.Invalidf("extension %s cannot be set, because the server adds it", g.ID)
		case slices.ContainsFunc(out, func(e pkix.Extension) bool { return e.Id.Equal(id) }):
			return nil, engine.Invalidf("extension %s appears twice", g.ID)
		}
		out = append(out, pkix.Extension{Id: id, Critical: g.Critical, Value: value})
	}
	return out, nil
}

// decodeList decodes a list of objects. The CLI sends it as a JSON string.
func decodeList[T any](d engine.Data, name string) ([]T, error) {
	raw := d.Raw(name)
	var text string
	if err := json.Unmarshal(raw, &text); err == nil {
		raw = json.RawMessage(text)
	}
	if len(raw) == 0 {
		return nil, nil
	}

	var out []T
	if err := json.Unmarshal(raw, &out); err != nil {
		return nil, engine.Invalidf("%s must be a JSON list of objects", name)
	}
	return out, nil
}

func (h *crlSigning) signSuppliedCRL(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	extensions, err := decodeList[givenExtension](req.Data, "extensions")
	if err != nil {
		return nil, err
	}
	t := &x509.RevocationList{}
	// CRL number, authority key identifier and delta CRL indicator.
	t.ExtraExtensions, err = parseExtensions(extensions, "2.5.29.20", "2.5.29.35", "2.5.29.27")
	if err != nil {
		return nil, err
	}

	type givenRevocation struct {
		Serial     string           `json:"serial_number"`
		At         any              `json:"revocation_time"`
		Extensions []givenExtension `json:"extensions"`
	}
	given, err := decodeList[givenRevocation](req.Data, "revoked_certs")
	if err != nil {
		return nil, err
	}

	seen := map[string]bool{}
	for n, g := range given {
		serial := serialDigits(g.Serial)
		if serial == "" || seen[serial] {
			return nil, engine.Invalidf("revoked_certs entry %d: serial_number %q is invalid or appears twice", n+1, g.Serial)
		}
		seen[serial] = true

		digits, _ := hex.DecodeString(serial) // serialDigits has validated it
		e := x509.RevocationListEntry{SerialNumber: new(big.Int).SetBytes(digits)}
		e.RevocationTime, err = parseTime(g.At)
		if err != nil {
			return nil, err
		}
		e.ExtraExtensions, err = parseExtensions(g.Extensions)
		if err != nil {
			return nil, err
		}
		if err := moveReasonToField(&e); err != nil {
			return nil, err
		}
		t.RevokedCertificateEntries = append(t.RevokedCertificateEntries, e)
	}

	return h.sign(ctx, req, t)
}

// moveReasonToField moves the reason extension to ReasonCode, because crypto/x509 writes that extension itself.
func moveReasonToField(e *x509.RevocationListEntry) error {
	for n, ext := range e.ExtraExtensions {
		if ext.Id.String() != "2.5.29.21" {
			continue
		}

		var reason asn1.Enumerated
		if rest, err := asn1.Unmarshal(ext.Value, &reason); err != nil || len(rest) > 0 {
			return engine.Invalidf("the revocation reason for %s (extension 2.5.29.21) is not a DER-encoded enumerated value",
				serialText(e.SerialNumber))
		}
		e.ReasonCode = int(reason)
		e.ExtraExtensions = slices.Delete(e.ExtraExtensions, n, n+1)
		return nil
	}
	return nil
}

// parseTime accepts RFC 3339 or Unix seconds. The default is now.
func parseTime(v any) (time.Time, error) {
	switch v := v.(type) {
	case nil:
		return time.Now(), nil
	case float64:
		return time.Unix(int64(v), 0), nil
	case string:
		if at, err := time.Parse(time.RFC3339, v); err == nil {
			return at, nil
		}
		if n, err := strconv.ParseInt(v, 10, 64); err == nil {
			return time.Unix(n, 0), nil
		}
	}
	return time.Time{}, engine.Invalidf("revocation_time must be of the form YYYY-MM-ddTHH:MM:SSZ, or seconds since 1970")
}

// parseOwnCRLs parses all CRLs in texts, and checks that i signed them.
func (i *issuer) parseOwnCRLs(texts []string) (all []*x509.RevocationList, err error) {
	signer := *i.cert
	signer.KeyUsage |= x509.KeyUsageCRLSign // so that CheckSignatureFrom accepts a CA whose certificate lacks this usage

	for n, text := range texts {
		lists, err := usertext.CRLs(text)
		if err != nil {
			return nil, engine.Invalidf("crls entry %d: %v", n+1, err)
		}
		for _, list := range lists {
			if string(list.RawIssuer) != string(i.cert.RawSubject) || list.CheckSignatureFrom(&signer) != nil {
				return nil, engine.Invalidf("crls entry %d was not signed by issuer %s", n+1, i.ID)
			}
		}
		all = append(all, lists...)
	}
	return all, nil
}

// mergeCRLs merges CRLs into one. If a serial number appears twice, the earlier revocation wins.
func (h *crlSigning) mergeCRLs(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	i, err := h.issuers.issuer(ctx, req.Storage, req.Data.String("issuer_ref"))
	if err != nil {
		return nil, err
	}
	lists, err := i.parseOwnCRLs(req.Data.Strings("crls"))
	if err != nil {
		return nil, err
	}

	t := &x509.RevocationList{}
	indexBySerial := map[string]int{}
	for _, list := range lists {
		for _, e := range list.RevokedCertificateEntries {
			serial := e.SerialNumber.String()
			e = x509.RevocationListEntry{SerialNumber: e.SerialNumber, RevocationTime: e.RevocationTime, ExtraExtensions: e.Extensions}
			if err := moveReasonToField(&e); err != nil {
				return nil, err
			}

			if n, seen := indexBySerial[serial]; !seen {
				indexBySerial[serial] = len(t.RevokedCertificateEntries)
				t.RevokedCertificateEntries = append(t.RevokedCertificateEntries, e)
			} else if e.RevocationTime.Before(t.RevokedCertificateEntries[n].RevocationTime) {
				t.RevokedCertificateEntries[n] = e
			}
		}
	}

	return h.sign(ctx, req, t)
}

// sign signs t with the issuer, CRL number and validity from req.
func (h *crlSigning) sign(ctx context.Context, req *engine.Request, t *x509.RevocationList) (*engine.Response, error) {
	i, err := h.issuers.issuer(ctx, req.Storage, req.Data.String("issuer_ref"))
	if err != nil {
		return nil, err
	}

	number := req.Data.Int("crl_number")
	base := req.Data.Int("delta_crl_base_number")
	format := strings.ToLower(req.Data.String("format"))
	switch {
	case i.Key == "" || !slices.Contains(i.Usage, useCRL):
		return nil, engine.Invalidf("issuer %s cannot sign CRLs: its key is not in this mount, or its usage setting does not include %s",
			i.ID, useCRL)
	case number < 0 || base >= number:
		return nil, engine.Invalidf("crl_number must be 0 or more, and greater than delta_crl_base_number")
	case req.Data.Duration("next_update") < time.Second:
		return nil, engine.Invalidf("next_update must be a second or more")
	case format != "pem" && format != "der":
		return nil, engine.Invalidf("format must be pem or der")
	}

	t.Number = big.NewInt(number)
	t.ThisUpdate = time.Now().UTC().Truncate(time.Second)
	t.NextUpdate = t.ThisUpdate.Add(req.Data.Duration("next_update"))
	if base >= 0 {
		t.ExtraExtensions = append(t.ExtraExtensions, deltaIndicator(base))
	}

	der, err := h.lists.signList(ctx, req.Storage, i, t)
	if err != nil {
		return nil, err
	}

	if format == "der" {
		return &engine.Response{Data: map[string]any{"crl": base64.StdEncoding.EncodeToString(der)}}, nil
	}
	return &engine.Response{Data: crlOfIssuer(pemText("X509 CRL", der))}, nil
}

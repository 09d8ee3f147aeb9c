package cert

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"slices"

	"golang.org/x/crypto/ocsp"
)

// ocspEnvelope is OCSPResponse in RFC 6960, section 4.2.1.
type ocspEnvelope struct {
	Status asn1.Enumerated
	Body   struct {
		Type asn1.ObjectIdentifier
		DER  []byte // a basicResponse
	} `asn1:"explicit,tag:0,optional"`
}

type basicResponse struct {
	Data struct {
		Raw         asn1.RawContent
		Version     int `asn1:"explicit,tag:0,optional,default:0"`
		ResponderID asn1.RawValue
		ProducedAt  asn1.RawValue
		Responses   []singleResponse
	}
	Algorithm    asn1.RawValue
	Signature    asn1.RawValue
	Certificates []asn1.RawValue `asn1:"explicit,tag:0,optional"`
}

type singleResponse struct {
	Raw    asn1.RawContent
	CertID struct {
		Algorithm         asn1.RawValue
		NameHash, KeyHash []byte
	}
}

// parseOCSPResponse returns the status of leaf, and the certificates that the response includes. It verifies no signature.
//
// The library ignores the issuer of a status, and requires the first certificate to be the signer's. So it gets a copy of the response
// without certificates, and without the statuses of other issuers.
func parseOCSPResponse(der []byte, leaf, issuer *x509.Certificate) (*ocsp.Response, []*x509.Certificate, error) {
	var envelope ocspEnvelope
	if err := unmarshalDER(der, &envelope); err != nil {
		return nil, nil, err
	}
	if status := ocsp.ResponseStatus(envelope.Status); status != ocsp.Success {
		return nil, nil, ocsp.ResponseError{Status: status}
	}

	var basic basicResponse
	err := unmarshalDER(envelope.Body.DER, &basic)
	if err != nil {
		return nil, nil, err
	}

	var included []*x509.Certificate
	for _, raw := range basic.Certificates {
		if c, err := x509.ParseCertificate(raw.FullBytes); err == nil {
			included = append(included, c)
		}
	}
	basic.Certificates = nil

	signed := basic.Data.Raw
	basic.Data.Raw = nil // otherwise Marshal ignores the other fields
	basic.Data.Responses = slices.DeleteFunc(basic.Data.Responses, func(s singleResponse) bool { return !s.hasIssuer(issuer) })
	if len(basic.Data.Responses) == 0 {
		return nil, nil, errors.New("the OCSP response is not for the certificate's issuer")
	}

	envelope.Body.DER, err = asn1.Marshal(basic)
	if err != nil {
		return nil, nil, err
	}
	filtered, err := asn1.Marshal(envelope)
	if err != nil {
		return nil, nil, err
	}

	resp, err := ocsp.ParseResponseForCert(filtered, leaf, nil)
	if err != nil {
		return nil, nil, err
	}
	resp.TBSResponseData = signed
	return resp, included, nil
}

func (s singleResponse) hasIssuer(issuer *x509.Certificate) bool {
	var key struct {
		Algorithm asn1.RawValue
		Bits      asn1.BitString
	}
	if unmarshalDER(issuer.RawSubjectPublicKeyInfo, &key) != nil {
		return false
	}
	return isHashOf(s.CertID.NameHash, issuer.RawSubject) && isHashOf(s.CertID.KeyHash, key.Bits.RightAlign())
}

// isHashOf selects the hash function by the length of sum. The library rejects all other functions.
func isHashOf(sum, data []byte) bool {
	for _, hash := range []crypto.Hash{crypto.SHA1, crypto.SHA256, crypto.SHA384, crypto.SHA512} {
		if hash.Size() == len(sum) {
			h := hash.New()
			h.Write(data)
			return bytes.Equal(h.Sum(nil), sum)
		}
	}
	return false
}

func unmarshalDER(der []byte, out any) error {
	rest, err := asn1.Unmarshal(der, out)
	if err == nil && len(rest) > 0 {
		return errors.New("trailing data in OCSP response")
	}
	return err
}

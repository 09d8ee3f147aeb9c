package kv

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"
)

// maxBase64Depth is enough for an encoded kubeconfig, whose certificates are encoded again.
const maxBase64Depth = 2

// maxChainCAs distinguishes a chain from a trust bundle. A bundle always has some expired CA, which would hide real findings.
const maxChainCAs = 20

// checkCertificates reports at most one expired and one expiring certificate. It prefers leaves to CAs, then the earliest expiry.
func (q StaleQuery) checkCertificates(data []byte) (findings []Finding) {
	if !mayContainCertificate(data) {
		return nil
	}
	decoded, _ := decodeJSON(data) // it was validated when it was written
	object, _ := decoded.(map[string]any)

	type match struct {
		key  string
		cert *x509.Certificate
	}
	earliest, counts := map[Reason]match{}, map[Reason]int{}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		for _, cert := range ownCertificates(object[key]) {
			var reason Reason
			switch {
			case cert.NotAfter.Before(q.Now):
				reason = CertificateExpired
			case cert.NotAfter.Before(q.Now.Add(q.ExpiresWithin)):
				reason = CertificateExpiring
			default:
				continue
			}

			counts[reason]++
			if m, ok := earliest[reason]; !ok || isMoreUrgent(cert, m.cert) {
				earliest[reason] = match{key, cert}
			}
		}
	}

	for _, reason := range slices.Sorted(maps.Keys(earliest)) {
		m := earliest[reason]
		name := cmp.Or(m.cert.Subject.CommonName, strings.Join(m.cert.DNSNames, ","), m.cert.Subject.String())
		verb := "expires"
		if reason == CertificateExpired {
			verb = "expired"
		}

		message := fmt.Sprintf("certificate %.64q in key %.64q %s at %s", name, m.key, verb, m.cert.NotAfter.UTC().Format(time.RFC3339))
		if counts[reason] > 1 {
			message += fmt.Sprintf(", and %d more", counts[reason]-1)
		}
		findings = append(findings, Finding{reason, formatDate(m.cert.NotAfter), message})
	}
	return findings
}

// isMoreUrgent reports whether a should be reported instead of b.
func isMoreUrgent(a, b *x509.Certificate) bool {
	if a.IsCA != b.IsCA {
		return !a.IsCA
	}
	return a.NotAfter.Before(b.NotAfter)
}

// ownCertificates returns the certificates in one value of a secret, without the CAs of a trust bundle.
func ownCertificates(value any) []*x509.Certificate {
	var leaves, cas []*x509.Certificate
	visitCertificates(value, func(cert *x509.Certificate) {
		if cert.IsCA {
			cas = append(cas, cert)
		} else {
			leaves = append(leaves, cert)
		}
	})

	if len(cas) > maxChainCAs {
		return leaves
	}
	return append(leaves, cas...)
}

// mayContainCertificate avoids decoding most secrets. It searches for part of the PEM label in plain text and in base64
// at all three alignments, and for a PEM header that was encoded twice.
func mayContainCertificate(data []byte) bool {
	markers := []string{"CERTIFICATE", "Q0VSVElG", "RVJUSUZJ", "UlRJRklD", "TFMwdExT", "UzB0TFMx", "MHRMUzFD"}
	return slices.ContainsFunc(markers, func(marker string) bool { return bytes.Contains(data, []byte(marker)) })
}

func visitCertificates(value any, visit func(*x509.Certificate)) {
	switch value := value.(type) {
	case string:
		visitEncoded(value, maxBase64Depth, visit)
	case []any:
		for _, element := range value {
			visitCertificates(element, visit)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			visitCertificates(value[key], visit)
		}
	}
}

// visitEncoded searches s for PEM. It also decodes s, or else its words, as base64 up to depth times.
func visitEncoded(s string, depth int, visit func(*x509.Certificate)) {
	const minLength = 200 // of a certificate in PEM
	if len(s) < minLength {
		return
	}

	visitPEM(s, visit)
	if depth == 0 {
		return
	}

	if decoded, err := decodeBase64(s); err == nil {
		visitEncoded(string(decoded), depth-1, visit)
		return
	}

	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'=:,<>", r) }
	for word := range strings.FieldsFuncSeq(s, isSeparator) {
		if decoded, err := decodeBase64(word); err == nil {
			visitEncoded(string(decoded), depth-1, visit)
		}
	}
}

// visitPEM is more lenient than encoding/pem: in a configuration file, a block may be indented or escaped.
func visitPEM(s string, visit func(*x509.Certificate)) {
	unescape := strings.NewReplacer(`\n`, "", `\r`, "", `\u002B`, "+", `\u002b`, "+", `\u003d`, "=", `\`, "")
	for block := range strings.SplitSeq(s, "CERTIFICATE-----") {
		body, _, found := strings.Cut(block, "-----END")
		if !found {
			continue
		}

		der, err := decodeBase64(unescape.Replace(body))
		if err != nil {
			continue
		}
		if cert := parseCertificate(der); cert != nil {
			visit(cert)
		}
	}
}

// parseCertificate returns nil for other data. If crypto/x509 rejects a certificate (say, its curve), only subject and expiry are read.
func parseCertificate(der []byte) *x509.Certificate {
	var raw struct {
		Raw asn1.RawContent // without the trust settings that OpenSSL may append
		TBS struct {
			Version           int `asn1:"optional,explicit,tag:0"`
			Serial            *big.Int
			Algorithm, Issuer asn1.RawValue
			Validity          struct{ NotBefore, NotAfter time.Time }
			Subject           asn1.RawValue
		}
	}
	if _, err := asn1.Unmarshal(der, &raw); err != nil {
		return nil
	}

	if cert, err := x509.ParseCertificate(raw.Raw); err == nil {
		return cert
	}

	selfIssued := string(raw.TBS.Issuer.Bytes) == string(raw.TBS.Subject.Bytes)
	cert := &x509.Certificate{NotAfter: raw.TBS.Validity.NotAfter, IsCA: selfIssued}
	var subject pkix.RDNSequence
	if _, err := asn1.Unmarshal(raw.TBS.Subject.FullBytes, &subject); err == nil {
		cert.Subject.FillFromRDNSequence(&subject)
	}
	return cert
}

// decodeBase64 ignores white space and missing padding.
func decodeBase64(s string) ([]byte, error) {
	compact := strings.Join(strings.Fields(s), "")
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(compact, "="))
}

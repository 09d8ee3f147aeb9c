package kv

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// maxBase64Depth is enough for an encoded kubeconfig, whose certificates are encoded again.
const maxBase64Depth = 2

// checkCertificates reports the first certificate in data that has expired, and the next one that will.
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
	earliest := map[Reason]match{}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		visitCertificates(object[key], func(cert *x509.Certificate) {
			reason := CertificateExpiring
			if cert.NotAfter.Before(q.Now) {
				reason = CertificateExpired
			}
			if m, ok := earliest[reason]; cert.NotAfter.Before(q.Now.Add(q.ExpiresWithin)) && (!ok || cert.NotAfter.Before(m.cert.NotAfter)) {
				earliest[reason] = match{key, cert}
			}
		})
	}
	for _, reason := range slices.Sorted(maps.Keys(earliest)) {
		m := earliest[reason]
		name := cmp.Or(m.cert.Subject.CommonName, strings.Join(m.cert.DNSNames, ","), m.cert.Subject.String())
		verb := "expires"
		if reason == CertificateExpired {
			verb = "expired"
		}
		message := fmt.Sprintf("certificate %.64q in key %.64q %s at %s", name, m.key, verb, m.cert.NotAfter.UTC().Format(time.RFC3339))
		findings = append(findings, Finding{reason, formatDate(m.cert.NotAfter), message})
	}
	return findings
}

// mayContainCertificate saves decoding most secrets. It searches for a part of the PEM label,
// for that part in base64 at each of three alignments, and for a PEM header that was encoded twice.
func mayContainCertificate(data []byte) bool {
	markers := []string{"CERTIFICATE", "Q0VSVElG", "RVJUSUZJ", "UlRJRklD", "TFMwdExT", "UzB0TFMx", "MHRMUzFD"}
	return slices.ContainsFunc(markers, func(marker string) bool { return bytes.Contains(data, []byte(marker)) })
}

// visitCertificates searches all strings of a decoded JSON value.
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
	if visitPEM(s, visit); depth == 0 {
		return
	}
	if decoded, err := decodeBase64(s); err == nil {
		visitEncoded(string(decoded), depth-1, visit)
		return
	}
	for word := range strings.FieldsFuncSeq(s, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'=:,", r) }) {
		if decoded, err := decodeBase64(word); err == nil {
			visitEncoded(string(decoded), depth-1, visit)
		}
	}
}

// visitPEM is more lenient than encoding/pem: in a configuration file, a block may be indented or have escaped newlines.
func visitPEM(s string, visit func(*x509.Certificate)) {
	for block := range strings.SplitSeq(s, "-----BEGIN CERTIFICATE-----") {
		body, _, found := strings.Cut(block, "-----END CERTIFICATE-----")
		if !found {
			continue
		}
		der, err := decodeBase64(strings.ReplaceAll(strings.ReplaceAll(body, `\n`, ""), `\r`, ""))
		if err != nil {
			continue
		}
		if cert, err := x509.ParseCertificate(der); err == nil {
			visit(cert)
		}
	}
}

// decodeBase64 ignores white space and missing padding.
func decodeBase64(s string) ([]byte, error) {
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(s), ""), "="))
}

package usertext

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"strings"
)

// fromDER converts DER, or its base64 without BEGIN and END lines, to PEM. It returns nil for anything else.
func fromDER(text string) []byte {
	der := []byte(text)
	if trimmed := strings.TrimSpace(strings.TrimPrefix(text, byteOrderMark)); strings.HasPrefix(trimmed, "M") { // a SEQUENCE in base64
		var err error
		der, err = base64.StdEncoding.DecodeString(strings.Join(strings.Fields(trimmed), ""))
		if err != nil {
			return nil
		}
	}

	const sequenceTag = 0x30
	if len(der) == 0 || der[0] != sequenceTag {
		return nil
	}

	label := derLabel(der)
	if label == "" {
		return nil
	}
	return pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})
}

func derLabel(der []byte) string {
	switch {
	case parses(x509.ParseCertificate(der)):
		return certificateLabel
	case parses(parseCRL(der)):
		return "X509 CRL"
	case parses(x509.ParseCertificateRequest(der)):
		return "CERTIFICATE REQUEST"
	case parses(x509.ParsePKIXPublicKey(der)):
		return "PUBLIC KEY"
	case len(der) > maxPrivateKey: // even parsing it as a key is slow
		return ""
	case parses(x509.ParsePKCS8PrivateKey(der)):
		return "PRIVATE KEY"
	case parses(x509.ParsePKCS1PrivateKey(der)):
		return "RSA PRIVATE KEY"
	case parses(x509.ParseECPrivateKey(der)):
		return "EC PRIVATE KEY"
	}
	return ""
}

func parses[T any](_ T, err error) bool { return err == nil }

package tlssecret

import (
	"crypto/x509"
	"regexp"
)

var generatedCAName = regexp.MustCompile(`^\S+/\S+ CA \d{4}-\d\d-\d\d$`)

// HasGeneratedIssuer reports whether cert's issuer is named like the CAs that Ensure creates. It verifies no signature.
func HasGeneratedIssuer(cert *x509.Certificate) bool {
	return generatedCAName.MatchString(cert.Issuer.CommonName)
}

package pki

import (
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// ignoredNameWarnings lists the parameters with a name that cert lacks, because the CSR's names took precedence.
// Clients such as cert-manager repeat the CSR's names in the parameters, and get no warning.
func ignoredNameWarnings(d engine.Data, cert *x509.Certificate, remedy string) []string {
	var ignored []string
	check := func(parameter string, isPresent func(name string) bool) {
		if slices.ContainsFunc(d.Strings(parameter), func(name string) bool { return !isPresent(name) }) {
			ignored = append(ignored, parameter)
		}
	}

	if name := strings.TrimSpace(d.String("common_name")); name != "" && name != cert.Subject.CommonName {
		ignored = append(ignored, "common_name")
	}
	check("alt_names", func(name string) bool {
		isSameHost := func(host string) bool { return strings.EqualFold(host, ascii(name)) }
		return slices.Contains(cert.EmailAddresses, name) || slices.ContainsFunc(cert.DNSNames, isSameHost)
	})
	check("ip_sans", func(name string) bool { return slices.ContainsFunc(cert.IPAddresses, net.ParseIP(name).Equal) })
	check("uri_sans", func(name string) bool {
		return slices.ContainsFunc(cert.URIs, func(u *url.URL) bool { return u.String() == name })
	})

	if len(ignored) == 0 {
		return nil
	}
	return []string{"the certificate has the CSR's names instead of those in " + strings.Join(ignored, ", ") + ": " + remedy}
}

// ignoredUsageWarnings warns if the CA's certificate lacks a usage that key_usage names.
func ignoredUsageWarnings(d engine.Data, ca *x509.Certificate) []string {
	requested, _ := parseKeyUsage(d.Strings("key_usage")) // caTemplate has checked it
	if requested&^ca.KeyUsage == 0 {
		return nil
	}
	return []string{"key_usage can add only DigitalSignature to a CA's CertSign and CRLSign, so the other usages were ignored"}
}

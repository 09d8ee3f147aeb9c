package cli

import (
	"cmp"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/usertext"
)

// parseServerAddress never quotes the address in an error, because it may contain a password.
func parseServerAddress(address string) (*url.URL, error) {
	invalid := errors.New("the address must be a URL such as https://vault.example.com:8200, without a password or query")

	u, err := url.Parse(address)
	if err != nil {
		return nil, invalid
	}

	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	_, portErr := strconv.ParseUint(cmp.Or(u.Port(), "0"), 10, 16)
	if !isHTTP || u.Hostname() == "" || portErr != nil || strings.ContainsAny(address, "@?# ") {
		return nil, invalid
	}
	return u, nil
}

// urlOrigin returns the scheme, host and port in a form that can be compared.
func urlOrigin(u *url.URL) string {
	defaultPort := "443"
	if u.Scheme == "http" {
		defaultPort = "80"
	}
	return u.Scheme + "://" + net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), defaultPort))
}

// BaseURL is the comparable form of a server's address, or "" if that is invalid. It keeps the path, by which a proxy may select a server.
func BaseURL(address string) string {
	u, err := parseServerAddress(address)
	if err != nil {
		return ""
	}
	return urlOrigin(u) + strings.TrimRight(u.Path, "/") + "/"
}

// DiffersFrom reports whether address is set, and names another server.
func (s ContextServer) DiffersFrom(address string) bool {
	return address != "" && BaseURL(address) != BaseURL(s.Address)
}

func (s SavedContext) Validate() error {
	u, err := parseServerAddress(s.Address)
	if err != nil {
		return err
	}

	hasTLSSettings := s.CACert != "" || s.TLSServerName != ""
	if hasTLSSettings && u.Scheme != "https" {
		return errors.New("a CA or TLS server name needs an https:// address")
	}
	if names := s.Address + s.TLSServerName + s.Namespace; Printable(names) != names || strings.Contains(names, " ") {
		return errors.New("the address, TLS server name and namespace cannot contain spaces or control characters")
	}

	if s.CACert != "" {
		if _, err := certificatesOnly(s.CACert); err != nil {
			return fmt.Errorf("the CA is invalid: %w", err)
		}
	}
	return nil
}

// certificatesOnly returns the certificates in text as plain PEM, without any private key.
func certificatesOnly(text string) (string, error) {
	certs, err := usertext.Certificates(text, usertext.Servers)
	if err != nil {
		return "", err
	}
	if len(certs) == 0 {
		return "", errors.New("no certificate was found")
	}

	var all []byte
	for _, cert := range certs {
		all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}
	return string(all), nil
}

func ReadCAFile(path string) (string, error) {
	content, err := usertext.ReadPEM(path)
	if err != nil {
		return "", err
	}
	return certificatesOnly(string(content))
}

// TrustOverride names the setting that could let another server pass as this one, or returns "".
func (s ContextServer) TrustOverride(t api.TLSConfig) string {
	switch {
	case strings.HasPrefix(BaseURL(s.Address), "http://"):
		return ""
	case t.Insecure:
		return "-tls-skip-verify or VAULT_SKIP_VERIFY"
	case t.TLSServerName != "" && t.TLSServerName != s.TLSServerName:
		return "-tls-server-name or VAULT_TLS_SERVER_NAME"
	case t.CACert != "":
		if ca, err := ReadCAFile(t.CACert); err != nil || ca != s.CACert {
			return "-ca-cert or VAULT_CACERT"
		}
	case len(t.CACertBytes) > 0:
		if ca, err := certificatesOnly(string(t.CACertBytes)); err != nil || ca != s.CACert {
			return "VAULT_CACERT_BYTES"
		}
	case t.CAPath != "":
		return "-ca-path or VAULT_CAPATH"
	}
	return ""
}

// wrongServerError means that a request was not sent, because the peer is not the context's server. Retrying cannot help.
type wrongServerError string

func (e wrongServerError) Error() string { return string(e) }

// contextTransport sends requests only to a context's server. The client library would follow a redirect to any host, with the token.
type contextTransport struct {
	next          http.RoundTripper
	name, baseURL string
}

func (t contextTransport) Unwrap() http.RoundTripper { return t.next }

func (t contextTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasPrefix(urlOrigin(r.URL)+r.URL.Path, t.baseURL) {
		if r.Body != nil {
			_ = r.Body.Close()
		}
		return nil, wrongServerError(fmt.Sprintf("refused a redirect away from context %q. If you trust that address, add a context for it",
			t.name))
	}

	response, err := t.next.RoundTrip(r)
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return nil, wrongServerError(fmt.Sprintf("%v\n\nThe certificate does not match context %q. Check which server is at this address. "+
			`To save another CA or TLS server name, run "vault context add -force".`, err, t.name))
	}
	return response, err
}

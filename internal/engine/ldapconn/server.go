// Package ldapconn connects the auth method and the secrets engine to an LDAP directory. It handles URLs, TLS,
// timeouts and the size limit. It never follows a referral, because anyone who can write one would receive passwords.
package ldapconn

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/usertext"
)

// Server holds the directory's connection parameters.
type Server struct {
	URL            string        `json:"url" default:"ldap://127.0.0.1" param:",trim" help:"URL of the directory: ldaps:// or ldap://. Separate several URLs with commas to try them in order. The default is ldap://127.0.0.1."`
	StartTLS       bool          `json:"starttls" help:"Upgrade an ldap:// connection to TLS."`
	InsecureTLS    bool          `json:"insecure_tls" help:"Do not verify the directory's certificate. An attacker on the network can then read all passwords."`
	Certificate    string        `json:"certificate" help:"CA certificate for verifying the LDAP server, in PEM. The default is the system's CAs."`
	ClientCert     string        `json:"client_tls_cert" help:"Client certificate to present to the directory, in PEM."`
	ClientKey      engine.Secret `json:"client_tls_key" param:",trim,writeonly" help:"Key of the client certificate, in PEM. It is never returned."`
	TLSMin         string        `json:"tls_min_version" default:"tls12" param:",trim" enum:"tls10,tls11,tls12,tls13" help:"Minimum TLS version: tls10, tls11, tls12 (the default) or tls13."`
	TLSMax         string        `json:"tls_max_version" default:"tls12" param:",trim" enum:"tls10,tls11,tls12,tls13" help:"Maximum TLS version: tls10, tls11, tls12 (the default) or tls13."`
	ConnectTimeout int64         `json:"connection_timeout" default:"30" param:",seconds" answer:"In seconds." help:"How long to try to connect to one server before trying the next. The default is 30s."`
	RequestTimeout int64         `json:"request_timeout" default:"90" param:",seconds" answer:"In seconds." help:"Total time allowed for the LDAP requests of one login or password rotation; 90s by default."`
}

// Complete restores the defaults of empty parameters, and validates all of them.
func (s *Server) Complete() error {
	initial := param.New[Server]()
	s.URL = cmp.Or(s.URL, initial.URL)
	s.TLSMin = cmp.Or(s.TLSMin, initial.TLSMin)
	s.TLSMax = cmp.Or(s.TLSMax, initial.TLSMax)

	if _, err := s.urls(); err != nil {
		return engine.Invalidf("url: %v", err)
	}

	for _, v := range []string{s.TLSMin, s.TLSMax} {
		if tlsVersion(v) == 0 {
			return engine.Invalidf("invalid 'tls_min_version' or 'tls_max_version' %q: it must be tls10, tls11, tls12 or tls13", v)
		}
	}
	if s.TLSMax < s.TLSMin {
		return engine.Invalidf("tls_min_version is %s, so tls_max_version cannot be %s: raise tls_max_version", s.TLSMin, s.TLSMax)
	}
	if _, err := s.tlsConfig(""); err != nil {
		return engine.Invalidf("%v", err)
	}

	if s.ConnectTimeout <= 0 || s.RequestTimeout <= 0 {
		return engine.Invalidf("connection_timeout and request_timeout must be at least one second")
	}
	return nil
}

// Unencrypted returns the URLs that are used without TLS.
func (s *Server) Unencrypted() []*url.URL {
	urls, _ := s.urls() // Complete reports invalid ones
	return slices.DeleteFunc(urls, func(u *url.URL) bool { return s.StartTLS || u.Scheme == "ldaps" })
}

// Warnings describes the settings that expose passwords.
func (s *Server) Warnings() []string {
	var out []string
	if slices.ContainsFunc(s.Unencrypted(), func(u *url.URL) bool { return !isLoopback(u) }) {
		out = append(out, "Passwords are sent unencrypted over ldap://. Use ldaps://, or set starttls=true.")
	}
	if s.InsecureTLS {
		out = append(out, "With insecure_tls, an attacker between this server and the directory can read all passwords. "+
			"Instead of insecure_tls, set the certificate parameter to the directory's CA.")
	}
	return out
}

// ImportServer converts the Server fields of Vault's stored configuration into parameters.
func ImportServer(r mountimport.Record) mountimport.Record {
	for _, name := range []string{"request_timeout", "connection_timeout"} { // Vault stores these in seconds
		if r.IsBlank(name) {
			r.Drop(name)
		} else {
			r.Set(name, string(r[name])+"s")
		}
	}
	return r.Rename("ClientTLSCert", "client_tls_cert", "ClientTLSKey", "client_tls_key")
}

var attribute = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.;-]*$`)

// ValidAttribute reports whether name is an attribute name or an OID, and so safe in a filter.
func ValidAttribute(name string) bool { return attribute.MatchString(name) }

func isLoopback(u *url.URL) bool {
	if u.Hostname() == "localhost" {
		return true
	}
	ip := net.ParseIP(u.Hostname())
	return ip != nil && ip.IsLoopback()
}

// urls returns the servers in order of preference.
func (s *Server) urls() ([]*url.URL, error) {
	var out []*url.URL
	for text := range strings.SplitSeq(s.URL, ",") {
		u, err := url.Parse(strings.TrimSpace(text))
		if err != nil || !isServerURL(u) {
			return nil, fmt.Errorf("each URL must look like \"ldaps://ldap.example.com\" or \"ldap://ldap.example.com:389\", " +
				"without a DN or a password")
		}
		out = append(out, u)
	}
	return out, nil
}

// isServerURL reports whether u names an LDAP server and nothing else.
func isServerURL(u *url.URL) bool {
	isLDAP := u.Scheme == "ldap" || u.Scheme == "ldaps"
	hasExtras := u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != ""
	return isLDAP && u.Hostname() != "" && !hasExtras
}

func tlsVersion(name string) uint16 {
	return map[string]uint16{
		"tls10": tls.VersionTLS10,
		"tls11": tls.VersionTLS11,
		"tls12": tls.VersionTLS12,
		"tls13": tls.VersionTLS13,
	}[name]
}

func (s *Server) tlsConfig(host string) (*tls.Config, error) {
	out := &tls.Config{
		ServerName:         host,
		MinVersion:         tlsVersion(s.TLSMin),
		MaxVersion:         tlsVersion(s.TLSMax),
		InsecureSkipVerify: s.InsecureTLS,
	}

	if s.Certificate != "" {
		pool, err := usertext.CertPool(s.Certificate, usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("certificate: %w", err)
		}
		out.RootCAs = pool
	}

	if s.ClientCert != "" || s.ClientKey != "" {
		pair, err := usertext.ParseKeyPair(s.ClientCert, string(s.ClientKey))
		if err != nil {
			return nil, fmt.Errorf("client_tls_cert and client_tls_key must be a matching pair in PEM format: %w", err)
		}
		out.Certificates = []tls.Certificate{pair}
	}
	return out, nil
}

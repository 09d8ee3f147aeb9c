package mysql

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/usertext"
)

// configureTLS sets c.TLS from the DSN's tls option and the tls_* parameters. A CA, a client certificate or a server
// name requires TLS, whatever the option says.
func configureTLS(c *mysql.Config, s dbms.Settings) error {
	mode := strings.ToLower(c.TLSConfig)
	c.TLSConfig = "" // the driver would look it up in its registry
	if s.CA != "" || s.Key != "" || s.MySQL.ServerName != "" {
		if c.AllowFallbackToPlaintext {
			return errors.New("connection_url: remove allowFallbackToPlaintext, " +
				"because tls_ca, tls_certificate_key and tls_server_name require TLS")
		}
		mode = "true"
	}

	enabled := true
	skipVerify := s.MySQL.SkipVerify
	switch mode {
	case "", "false", "0":
		enabled = false
	case "true", "1":
	case "skip-verify":
		skipVerify = true
	case "preferred":
		skipVerify = true
		c.AllowFallbackToPlaintext = true
	default:
		return errors.New("connection_url: the option tls must be true, false, skip-verify or preferred. For a private CA, set tls_ca")
	}

	mayBePlaintext := !enabled || c.AllowFallbackToPlaintext
	if c.AllowCleartextPasswords && mayBePlaintext {
		return errors.New("connection_url: allowCleartextPasswords needs TLS with no fallback to plaintext: add tls=true, or set tls_ca")
	}
	if !enabled {
		return nil
	}

	host, _, _ := net.SplitHostPort(c.Addr) // parseEndpoint joined it
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: cmp.Or(s.MySQL.ServerName, host), InsecureSkipVerify: skipVerify}
	if s.CA != "" {
		roots, err := usertext.CertPool(string(s.CA), usertext.Servers)
		if err != nil {
			return fmt.Errorf("tls_ca: %w", err)
		}
		c.TLS.RootCAs = roots
		if skipVerify { // a CA is never ignored: only the host name goes unchecked
			c.TLS.VerifyConnection = dbms.VerifyChain(roots)
		}
	}

	if s.Key != "" {
		pair, err := usertext.ParseKeyPair(string(s.Key), string(s.Key))
		if err != nil {
			return fmt.Errorf("tls_certificate_key must contain a certificate and its private key in PEM format: %w", err)
		}
		c.TLS.Certificates = []tls.Certificate{pair}
	}
	return nil
}

package postgres

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/usertext"
)

// secure has config connect to hosts, one after the other, with TLS as sslmode says
// (https://www.postgresql.org/docs/current/libpq-ssl.html). Without sslmode it is
// verify-full where there is an authority to verify by, else prefer, as for all clients.
func secure(config *pgconn.Config, hosts []*pgconn.FallbackConfig, mode string, s dbms.Settings) error {
	own := s.CA != "" || s.Certificate != "" || s.Key != ""
	if mode == "" {
		if mode = "prefer"; own {
			mode = "verify-full"
		}
	}
	if mode == "require" && s.CA != "" {
		mode = "verify-ca"
	}
	base, err := credentials(s)
	if err != nil {
		return err
	}
	var tries []*pgconn.FallbackConfig
	for _, h := range hosts {
		secured := base.Clone()
		secured.ServerName = h.Host
		plain, with := &pgconn.FallbackConfig{Host: h.Host, Port: h.Port}, &pgconn.FallbackConfig{Host: h.Host, Port: h.Port, TLSConfig: secured}
		switch mode {
		case "disable", "allow", "prefer":
			if own {
				return errors.New("connection_url: sslmode must be verify-full, verify-ca or require when tls_ca, tls_certificate or private_key is set")
			}
			secured.InsecureSkipVerify = true // these modes ask nobody who they are
			tries = append(tries, map[string][]*pgconn.FallbackConfig{"disable": {plain}, "allow": {plain, with}, "prefer": {with, plain}}[mode]...)
		case "require":
			secured.InsecureSkipVerify = true
			tries = append(tries, with)
		case "verify-ca":
			secured.InsecureSkipVerify, secured.VerifyConnection = true, dbms.VerifyChain(secured.RootCAs)
			tries = append(tries, with)
		case "verify-full":
			tries = append(tries, with)
		default:
			return errors.New("connection_url: sslmode must be disable, allow, prefer, require, verify-ca or verify-full")
		}
	}
	config.Host, config.Port, config.TLSConfig, config.Fallbacks = tries[0].Host, tries[0].Port, tries[0].TLSConfig, tries[1:]
	return nil
}

// credentials are the authority that s trusts, and its own certificate.
func credentials(s dbms.Settings) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CA != "" {
		var err error
		if c.RootCAs, err = usertext.CertPool(string(s.CA), usertext.Servers); err != nil {
			return nil, fmt.Errorf("tls_ca: %w", err)
		}
	}
	if cmp.Or(s.Certificate, s.Key) == "" {
		return c, nil
	}
	pair, err := usertext.ParseKeyPair(string(s.Certificate), string(s.Key))
	if err != nil {
		return nil, fmt.Errorf("tls_certificate and private_key must be a matching pair in PEM format: %w", err)
	}
	c.Certificates = []tls.Certificate{pair}
	return c, nil
}

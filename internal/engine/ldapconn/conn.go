package ldapconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/base/egress"
)

// MaxBytes limits what a directory may send on one connection.
const MaxBytes = 16 << 20

// limitedConn limits the bytes read from a connection.
type limitedConn struct {
	net.Conn
	left int
}

// Read implements io.Reader.
func (b *limitedConn) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, errTooComplex
	}
	n, err := b.Conn.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

// Conn is a connection for one task. It fails after request_timeout, or when Dial's context is done.
type Conn struct {
	*ldap.Conn
	stop func() bool // detaches the connection from the context
}

// Close closes the connection.
func (c *Conn) Close() {
	c.stop()
	_ = c.Conn.Close() // a failed close loses nothing
}

// Dial connects to the first server that responds.
func (s *Server) Dial(ctx context.Context) (*Conn, error) {
	urls, err := s.urls()
	if err != nil {
		return nil, err
	}

	var dialErrs error
	for _, u := range urls {
		conn, err := s.dial(ctx, u)
		if err == nil {
			return conn, nil
		}
		dialErrs = errors.Join(dialErrs, fmt.Errorf("%s: %w", u.Host, err))
		if ctx.Err() != nil {
			break
		}
	}
	return nil, dialErrs
}

func (s *Server) dial(ctx context.Context, u *url.URL) (*Conn, error) {
	timeout := time.Duration(s.ConnectTimeout) * time.Second
	connectCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	port := map[string]string{"ldap": ldap.DefaultLdapPort, "ldaps": ldap.DefaultLdapsPort}[u.Scheme]
	if u.Port() != "" {
		port = u.Port()
	}
	config, err := s.tlsConfig(u.Hostname())
	if err != nil {
		return nil, err
	}

	wire, err := egress.Dial(connectCtx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return nil, err
	}

	// The library takes no context, so closing the socket cancels its requests.
	stop := context.AfterFunc(ctx, func() { wire.Close() })
	conn, err := s.open(connectCtx, wire, u.Scheme == "ldaps", config)
	if err != nil {
		stop()
		wire.Close()
		return nil, err
	}
	return &Conn{conn, stop}, nil
}

// open runs the handshake within connection_timeout, and then starts request_timeout.
func (s *Server) open(ctx context.Context, wire net.Conn, ldaps bool, config *tls.Config) (*ldap.Conn, error) {
	connectTimeout := time.Duration(s.ConnectTimeout) * time.Second
	if err := wire.SetDeadline(time.Now().Add(connectTimeout)); err != nil {
		return nil, err
	}
	conn, err := s.handshake(ctx, &limitedConn{wire, MaxBytes}, ldaps, config)
	if err != nil {
		return nil, err
	}

	requestTimeout := time.Duration(s.RequestTimeout) * time.Second
	conn.SetTimeout(requestTimeout)
	if err := wire.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// handshake starts LDAP on wire, with LDAPS or StartTLS if configured.
func (s *Server) handshake(ctx context.Context, wire net.Conn, ldaps bool, config *tls.Config) (*ldap.Conn, error) {
	if s.StartTLS && !ldaps {
		if err := requestTLS(wire); err != nil {
			return nil, err
		}
	}

	encrypted := ldaps || s.StartTLS
	if encrypted {
		t := tls.Client(wire, config)
		if err := t.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		wire = t
	}

	conn := ldap.NewConn(&checkedConn{Conn: wire}, encrypted)
	conn.Start()
	return conn, nil
}

// startTLSRequest is the extended request of RFC 4511, section 4.14.1, with message ID 1.
const startTLSRequest = "\x30\x1d\x02\x01\x01\x77\x18\x80\x16" + "1.3.6.1.4.1.1466.20037"

// requestTLS asks the directory to start TLS. With the library's StartTLS, checkedConn would see only ciphertext.
func requestTLS(wire net.Conn) error {
	if _, err := wire.Write([]byte(startTLSRequest)); err != nil {
		return err
	}

	response, err := ber.ReadPacket(&checkedConn{Conn: wire})
	if err != nil {
		return fmt.Errorf("read the response to StartTLS: %w", err)
	}
	return ldap.GetLDAPError(response)
}

// ResultCode returns the code of the directory's error response, or false if no response arrived.
func ResultCode(err error) (uint16, bool) {
	e, ok := errors.AsType[*ldap.Error](err)
	if !ok || e.ResultCode >= ldap.ErrorNetwork {
		return 0, false
	}
	return e.ResultCode, true
}

// BindRefused reports whether the directory rejected a name and password. It does not say why,
// because the reason would reveal which names exist.
func BindRefused(err error) bool {
	code, ok := ResultCode(err)
	unrelatedToCredentials := []uint16{
		ldap.LDAPResultOperationsError, ldap.LDAPResultProtocolError, ldap.LDAPResultAuthMethodNotSupported,
		ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired, ldap.LDAPResultReferral,
		ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultLoopDetect,
		ldap.LDAPResultBusy, ldap.LDAPResultUnavailable, ldap.LDAPResultOther,
	}
	return ok && !slices.Contains(unrelatedToCredentials, code)
}

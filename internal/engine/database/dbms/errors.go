package dbms

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
)

// Reveals reports whether text contains four consecutive bytes of secret.
func Reveals(text, secret string) bool {
	const window = 4
	if len(secret) < window {
		return secret != "" && strings.Contains(text, secret)
	}
	for i := range len(secret) - window + 1 {
		if strings.Contains(text, secret[i:i+window]) {
			return true
		}
	}
	return false
}

// NetworkCause describes a network or TLS error without naming the host. It returns "" for other errors.
func NetworkCause(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "the host name cannot be resolved"
	}

	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		err = e.Err
	}
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, wrongHost := errors.AsType[x509.HostnameError](err)
	_, invalid := errors.AsType[x509.CertificateInvalidError](err)
	netErr, _ := errors.AsType[net.Error](err)
	timedOut := netErr != nil && netErr.Timeout()

	switch {
	case unknownCA:
		return "the database's TLS certificate is not signed by a trusted CA: set tls_ca"
	case wrongHost:
		return "the database's TLS certificate is for another host name"
	case invalid:
		return "the database's TLS certificate is invalid or has expired"
	case errors.Is(err, context.DeadlineExceeded) || timedOut:
		return "the request timed out"
	case errors.Is(err, context.Canceled):
		return "the request was cancelled"
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return "the database closed the connection"
	}
	return ""
}

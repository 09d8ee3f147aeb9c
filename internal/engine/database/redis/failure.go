package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"syscall"

	"github.com/gomodule/redigo/redis"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

var errNoACLFile = &dbms.Failure{Text: "the database has no ACL file"}

// deniedError is the failure of a command that the connection's user may not run.
type deniedError struct{ error }

func (e deniedError) Unwrap() error { return e.error }

// isDenied reports a missing permission. Vault needs only ACL SETUSER, ACL DELUSER and, to rotate, ACL GETUSER.
// So a safeguard that needs more is skipped if denied, and Check warns about it.
func isDenied(err error) bool {
	_, ok := errors.AsType[deniedError](err)
	return ok
}

// ignoreDenial ignores a denial, and records that a safeguard was skipped.
func (c *session) ignoreDenial(err error) error {
	if isDenied(err) {
		c.skipped = true
		return nil
	}
	return err
}

// hashes matches password hashes, including truncated ones.
var hashes = regexp.MustCompile(`[0-9a-f]{16,}|#[0-9a-f]+`)

// connectFailure explains a failed connection or login. It never quotes the server, which may echo the password.
func connectFailure(err error) error {
	refusal, ok := errors.AsType[redis.Error](err)
	switch {
	case !ok:
		return &dbms.Failure{Text: "cannot connect to the database: " + describeCause(err)}
	case strings.HasPrefix(string(refusal), "WRONGPASS"):
		return &dbms.Failure{Login: true, Text: "the database rejected the connection's username and password. " +
			"If rotate-root has just run, try again. " +
			"If a database restart or failover has restored an earlier password, update the connection with that password"}
	case strings.HasPrefix(string(refusal), "DENIED"):
		return &dbms.Failure{Text: "the database runs in protected mode: set a password for the database user named default"}
	case strings.HasPrefix(string(refusal), "ERR max number of clients"):
		return &dbms.Failure{Text: "the database has reached maxclients"}
	}
	return &dbms.Failure{Text: "the database rejected the HELLO command: " +
		"the database must be Redis 6 or later, or Valkey, and must not be behind a proxy that blocks HELLO"}
}

// commandFailure explains a failed command. No command after the login contains a password.
func commandFailure(command string, err error) error {
	refusal, ok := errors.AsType[redis.Error](err)
	switch {
	case !ok:
		return &dbms.Failure{Text: fmt.Sprintf("no response to %s: %s", command, describeCause(err)), Doubt: true}
	case strings.Contains(string(refusal), "not configured to use an ACL file"):
		return errNoACLFile
	case strings.HasPrefix(string(refusal), "NOPERM"):
		return deniedError{&dbms.Failure{Text: fmt.Sprintf("the connection's user may not run %s: grant that user +@admin", command)}}
	}
	return &dbms.Failure{Text: fmt.Sprintf("the database rejected %s: %.300s", command, hashes.ReplaceAllString(string(refusal), "[hash]"))}
}

// describeCause describes a network error without the address.
func describeCause(err error) string {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "the database's TLS certificate has expired, is for another host, or is from an unknown CA: check host and ca_cert"
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "the host name cannot be resolved"
	}

	netErr, _ := errors.AsType[net.Error](err)
	timedOut := netErr != nil && netErr.Timeout()
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH):
		return "the host is unreachable"
	case errors.Is(err, net.ErrClosed) || errors.Is(err, context.Canceled) || timedOut:
		return "timed out"
	case errors.Is(err, errReplyTooLarge):
		return err.Error()
	}
	return "the connection broke: check the port and tls parameters, and whether the database requires a client certificate"
}

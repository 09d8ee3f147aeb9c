package cli

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/hashicorp/vault/api"
)

// Exit codes. `status` and `operator init -status` give 2 a meaning of their own.
const (
	ExitOK      = 0
	ExitUsage   = 1 // the command line, a local file or the terminal is at fault
	ExitAPI     = 2 // the server could not be reached, refused, or has no such thing
	ExitUnknown = 127
)

// Error is an error with the exit code it earns. A nil err ends the command silently.
type Error struct {
	Code int
	Err  error
}

func (f *Error) Error() string {
	if f.Err == nil {
		return fmt.Sprintf("exit %d", f.Code)
	}
	return f.Err.Error()
}

func (f *Error) Unwrap() error { return f.Err }

// Usagef is a fault on this side: exit code 1.
func Usagef(format string, args ...any) error {
	return &Error{ExitUsage, fmt.Errorf(format, args...)}
}

// Responsef is a fault of the server's answer that is no API error, such as a missing value: exit code 2.
func Responsef(format string, args ...any) error {
	return &Error{ExitAPI, fmt.Errorf(format, args...)}
}

// APIError says what was attempted and why the server did not do it: exit code 2.
func APIError(attempt string, err error) error {
	if err == nil {
		return nil
	}
	var already *Error
	if errors.As(err, &already) {
		return err
	}
	return &Error{ExitAPI, fmt.Errorf("%s: %w", attempt, err)}
}

// Silent ends the command with code and no further text.
func Silent(code int) error { return &Error{Code: code} }

// Report prints err and returns the exit code.
func Report(sys IO, err error) int {
	if err == nil {
		return ExitOK
	}
	code := ExitAPI
	var failed *Error
	if errors.As(err, &failed) {
		code = failed.Code
		if failed.Err == nil {
			return code
		}
	}
	sys.Complain(err.Error() + Hint(err))
	return code
}

// Hint says what to do about the errors that everybody meets on the first day.
func Hint(err error) string {
	address, ca := "-address or VAULT_ADDR", "-ca-cert or VAULT_CACERT"
	if _, isOldServer := errors.AsType[OldServerError](err); isOldServer {
		address, ca = "-from", "-from-ca-cert or VAULT_FROM_CACERT"
	}

	var authority x509.UnknownAuthorityError
	var name *net.DNSError
	var nobody anonymous
	text := err.Error()
	switch {
	case errors.As(err, &authority):
		return "\n\nThe server's certificate is not signed by a CA that this machine trusts: pass the CA certificate with " + ca + "."
	case strings.Contains(text, "server gave HTTP response to HTTPS client"):
		return "\n\nThe server uses plain HTTP: use an http:// address in " + address + "."
	case errors.Is(err, syscall.ECONNREFUSED):
		return "\n\nNothing is listening at that address: start the server, or set its address with " + address + "."
	case strings.Contains(text, "unsupported protocol scheme"), strings.Contains(text, "first path segment in URL cannot contain colon"):
		return "\n\nThe address must begin with https:// or http://: fix the value of " + address + "."
	case errors.As(err, &nobody):
		return "\n\nNo token was sent: run the login command first, or set VAULT_TOKEN."
	case errors.As(err, &name) && name.IsNotFound:
		return "\n\nThe host name was not found: fix the value of " + address + "."
	}
	return ""
}

// anonymous is a refusal of a request that was sent without a token.
type anonymous struct{ error }

func (a anonymous) Unwrap() error { return a.error }

// IsStatus tells that the server answered with one of the codes.
func IsStatus(err error, codes ...int) bool {
	var refused *api.ResponseError
	return errors.As(err, &refused) && slices.Contains(codes, refused.StatusCode)
}

// ExitDifferent keeps a difference apart from exitUsage, until diffExitCode translates both.
const ExitDifferent = -1

func diffExitCode(code int) int {
	switch code {
	case ExitOK:
		return 0
	case ExitDifferent:
		return 1
	}
	return 2
}

// An OldServerError means that the old server of an import cannot be used at all, for example because of its address, TLS or the token.
type OldServerError struct{ Err error }

func (e OldServerError) Error() string { return e.Err.Error() }

func (e OldServerError) Unwrap() error { return e.Err }

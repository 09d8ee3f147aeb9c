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

	"github.com/strongroom/strongroom/internal/cli/mirror"
)

// Exit codes. `status` and `operator init -status` give 2 a meaning of their own.
const (
	exitOK      = 0
	exitUsage   = 1 // the command line, a local file or the terminal is at fault
	exitAPI     = 2 // the server could not be reached, refused, or has no such thing
	exitUnknown = 127
)

// failure is an error with the exit code it earns. A nil err ends the command silently.
type failure struct {
	code int
	err  error
}

func (f *failure) Error() string {
	if f.err == nil {
		return fmt.Sprintf("exit %d", f.code)
	}
	return f.err.Error()
}

func (f *failure) Unwrap() error { return f.err }

// usagef is a fault on this side: exit code 1.
func usagef(format string, args ...any) error {
	return &failure{exitUsage, fmt.Errorf(format, args...)}
}

// answerf is a fault of the server's answer that is no API error, such as a missing value: exit code 2.
func answerf(format string, args ...any) error {
	return &failure{exitAPI, fmt.Errorf(format, args...)}
}

// apiError says what was attempted and why the server did not do it: exit code 2.
func apiError(attempt string, err error) error {
	if err == nil {
		return nil
	}
	var already *failure
	if errors.As(err, &already) {
		return err
	}
	return &failure{exitAPI, fmt.Errorf("%s: %w", attempt, err)}
}

// silent ends the command with code and no further text.
func silent(code int) error { return &failure{code: code} }

// report prints err and returns the exit code.
func report(sys IO, err error) int {
	if err == nil {
		return exitOK
	}
	code := exitAPI
	var failed *failure
	if errors.As(err, &failed) {
		code = failed.code
		if failed.err == nil {
			return code
		}
	}
	sys.complain(ansiRed, err.Error()+hint(err))
	return code
}

// hint says what to do about the errors that everybody meets on the first day.
func hint(err error) string {
	address, ca := "-address or VAULT_ADDR", "-ca-cert or VAULT_CACERT"
	if _, isOldServer := errors.AsType[mirror.OldServerError](err); isOldServer {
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

// isStatus tells that the server answered with one of the codes.
func isStatus(err error, codes ...int) bool {
	var refused *api.ResponseError
	return errors.As(err, &refused) && slices.Contains(codes, refused.StatusCode)
}

// exitDifferent keeps a difference apart from exitUsage, until diffExitCode translates both.
const exitDifferent = -1

func diffExitCode(code int) int {
	switch code {
	case exitOK:
		return 0
	case exitDifferent:
		return 1
	}
	return 2
}

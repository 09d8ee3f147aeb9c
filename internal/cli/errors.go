package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"
)

// Exit codes. `status` and `operator init -status` give 2 a meaning of their own.
const (
	ExitOK      = 0
	ExitUsage   = 1 // the command line, a local file or the terminal is at fault
	ExitAPI     = 2 // the server could not be reached, refused, or has no such thing
	ExitUnknown = 127
)

// Error is the failure of a command. Report prints it.
type Error struct {
	Code int   // the exit code
	Err  error // what was attempted, and the cause; if it is nil, nothing is printed

	Advice string // the next step
	Next   string // a command to run, printed below Advice

	ExplainsDenial bool // Advice names the likely cause of a denial, so AdviseOnDenial keeps it

	// Explain sets these if the cause is an error response.
	Status   int
	Reasons  []string
	response *api.ResponseError
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit %d", e.Code)
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

// Explain returns the facts in err's chain as one Error.
func Explain(err error) *Error {
	e := &Error{Code: ExitAPI, Err: err}
	if inner, ok := errors.AsType[*Error](err); ok {
		e.Code, e.Advice, e.Next = inner.Code, inner.Advice, inner.Next
		e.ExplainsDenial = inner.ExplainsDenial
		if inner.Err == nil {
			e.Err = nil
		}
	}

	if response, ok := errors.AsType[*api.ResponseError](err); ok {
		e.response, e.Status = response, response.StatusCode
		for _, text := range response.Errors {
			e.Reasons = append(e.Reasons, splitReasons(text)...)
		}
	}
	return e
}

// splitReasons splits the list that Vault sends as one string: "2 errors occurred:", and a line for each.
func splitReasons(text string) []string {
	reasons := strings.Split(strings.TrimRight(text, "\n"), "\n\t* ")
	if len(reasons) > 1 && strings.HasSuffix(reasons[0], " occurred:") {
		return reasons[1:]
	}
	return reasons
}

// HasReason reports whether one of the server's reasons contains phrase. Vault's API has no error codes.
func (e *Error) HasReason(phrase string) bool {
	return slices.ContainsFunc(e.Reasons, func(reason string) bool { return strings.Contains(reason, phrase) })
}

// IsStatus reports whether err is an error response with one of the statuses.
func IsStatus(err error, statuses ...int) bool { return slices.Contains(statuses, Explain(err).Status) }

// Usagef returns a local error: exit code 1.
func Usagef(format string, args ...any) error {
	return &Error{Code: ExitUsage, Err: fmt.Errorf(format, args...)}
}

// Responsef returns an error about a response that was not itself an error, such as a missing value: exit code 2.
func Responsef(format string, args ...any) error {
	return &Error{Code: ExitAPI, Err: fmt.Errorf(format, args...)}
}

// APIError adds what was attempted to a request's error: exit code 2. It returns nil, or an Error, unchanged.
func APIError(attempt string, err error) error {
	if _, isExplained := errors.AsType[*Error](err); err == nil || isExplained {
		return err
	}
	return Responsef("%s: %w", attempt, err)
}

// Silent exits with code, and prints nothing.
func Silent(code int) error { return &Error{Code: code} }

// ExitDifferent keeps a difference apart from ExitUsage, until diffExitCode translates both.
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

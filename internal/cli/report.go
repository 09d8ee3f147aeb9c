package cli

import (
	"cmp"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"
)

// Report prints err with its next step, and returns the exit code.
func Report(sys IO, err error) int {
	if err == nil {
		return ExitOK
	}
	e := Explain(err)
	if e.Err == nil {
		return e.Code
	}

	text := sys.ErrorText(err)
	if advice := cmp.Or(e.Advice, Hint(err)); advice != "" {
		if !sys.shortens(e) || !strings.HasSuffix(text, e.summary()) {
			text += "\n"
		}
		text += "\n" + advice
	}

	text = sys.Advice.Rewrite(text)
	if e.Next != "" {
		text += "\n    " + e.Next
	}
	sys.printMessage(Red, text)
	return e.Code
}

// WarnOf prints err as a warning.
func (sys IO) WarnOf(err error) { sys.Warn(sys.ErrorText(err)) }

// ErrorText returns err's message. A terminal gets a denial on one line, and a script gets it in the client library's format.
func (sys IO) ErrorText(err error) string {
	e := Explain(err)
	if !sys.shortens(e) {
		return err.Error()
	}

	attempt, remark, found := strings.Cut(err.Error(), strings.TrimRight(e.response.Error(), "\n"))
	if !found {
		return err.Error()
	}
	return cmp.Or(attempt, "Error: ") + e.summary() + withoutBlankLines(remark)
}

// withoutBlankLines removes the blank lines that would follow a line if rest were appended to it.
func withoutBlankLines(rest string) string {
	text := strings.TrimLeft(rest, "\n")
	if text == "" || text == rest {
		return text
	}
	return "\n" + text
}

// shortens reports whether e is a denial for a terminal. A proxy's error page stays whole, because its URL and body are the only clues.
func (sys IO) shortens(e *Error) bool {
	if !sys.ErrIsTerminal || e.response == nil || e.response.RawError {
		return false
	}

	isFailedLogin := e.Status == http.StatusBadRequest && isLoginURL(e.response.URL)
	return e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden || isFailedLogin
}

func isLoginURL(address string) bool {
	_, method, _ := strings.Cut(address, "/auth/")
	return strings.Contains(method+"/", "/login/")
}

// summary returns the reasons and the status of an error response. Further lines of a reason follow.
func (e *Error) summary() string {
	status := strconv.Itoa(e.Status)
	if namespace := e.response.NamespacePath; namespace != "" && namespace != "root/" {
		status += ", namespace " + Printable(namespace)
	}

	first, more, _ := strings.Cut(strings.Join(e.Reasons, ", "), "\n")
	return Printable(cmp.Or(first, "denied")) + " (HTTP " + status + ")" + withoutBlankLines("\n"+more)
}

// Hint returns the next step after a connection error that new users often meet, or "".
func Hint(err error) string {
	address, ca := "-address or VAULT_ADDR", "-ca-cert or VAULT_CACERT"
	if _, isOldServer := errors.AsType[OldServerError](err); isOldServer {
		address, ca = "-from", "-from-ca-cert or VAULT_FROM_CACERT"
	}

	var authority x509.UnknownAuthorityError
	var name *net.DNSError
	text := err.Error()
	switch {
	case errors.As(err, &authority):
		return "The server's certificate is not signed by a CA that this machine trusts: pass the CA certificate with " + ca + "."
	case strings.Contains(text, "server gave HTTP response to HTTPS client"):
		return "The server uses plain HTTP: use an http:// address in " + address + "."
	case errors.Is(err, syscall.ECONNREFUSED):
		return "Nothing is listening at that address: start the server, or set its address with " + address + "."
	case strings.Contains(text, "unsupported protocol scheme"), strings.Contains(text, "first path segment in URL cannot contain colon"):
		return "The address must begin with https:// or http://: fix the value of " + address + "."
	case errors.As(err, &name) && name.IsNotFound:
		return "The host name was not found: fix the value of " + address + "."
	}
	return ""
}

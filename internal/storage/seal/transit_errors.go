package seal

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/secret"
)

var errRedirect = errors.New("the server redirected too many times, or to a URL without TLS")

// transitError is a response other than 200.
type transitError struct {
	status int
	text   string // the server's message; empty if the body is not a Vault API error
}

// newTransitError keeps the start of the server's message, without the secrets that it may echo.
func newTransitError(status int, body []byte, secrets ...string) *transitError {
	var failed struct {
		Errors []string `json:"errors"`
	}
	_ = json.Unmarshal(body, &failed) // a proxy's page has no message

	text := strings.Join(failed.Errors, "; ")
	for _, s := range secrets {
		if s != "" {
			text = strings.ReplaceAll(text, s, "[redacted]")
		}
	}
	return &transitError{status, strings.Join(strings.Fields(fmt.Sprintf("%.300s", text)), " ")}
}

func (e *transitError) Error() string {
	if e.text == "" {
		return fmt.Sprintf("status %d", e.status)
	}
	return fmt.Sprintf("status %d: %s", e.status, e.text)
}

// explain adds the kind of failure and its remedy.
func (e *transitError) explain() error {
	kind, remedy := ErrRefused, "check that key_name is correct and that the key's type supports encryption"
	switch {
	case e.status == http.StatusForbidden, e.status == http.StatusUnauthorized:
		remedy = "the transit server rejected the token; " +
			"check that the token is valid, that its policy grants update on the key's encrypt and decrypt paths, and that the key exists"
	case e.status == http.StatusServiceUnavailable:
		kind, remedy = ErrUnreachable, "the transit server is sealed or not ready; unseal it"
	case e.status == http.StatusTooManyRequests, e.status == http.StatusPreconditionFailed,
		e.status >= 470: // Vault's 47x codes for a node's state, and all server errors
		kind, remedy = ErrUnreachable, "the transit server cannot handle the request now; check its log and its rate limits"
	case e.text == "": // the body is not a Vault API error
		kind, remedy = ErrBadResponse, checkAddress
	case e.status == http.StatusNotFound:
		kind, remedy = ErrNoKey, "no transit engine is mounted at mount_path; check mount_path and namespace"
	case strings.Contains(e.text, "key not found"):
		kind, remedy = ErrNoKey, "the transit engine has no key with the configured name; "+
			"correct key_name, or restore the key from its backup"
	}
	return fmt.Errorf("%w: %s (%w)", kind, remedy, e)
}

const checkAddress = "check the address setting, including its scheme and port: it must point to a server that implements Vault's API"

// decryptError converts a 400 to secret.ErrOpen, even for a missing key: migrating to a key that the first encryption creates
// relies on that. %.0w omits the message of ErrOpen, which would mislead here.
func decryptError(err error) error {
	response, ok := errors.AsType[*transitError](err)
	switch {
	case !ok || response.status != http.StatusBadRequest || response.text == "":
		return err
	case errors.Is(err, ErrNoKey):
		return fmt.Errorf("%w%.0w", err, secret.ErrOpen)
	case strings.Contains(response.text, "too old"):
		return fmt.Errorf("%.0wthe transit key was rotated, "+
			"and the version that sealed this data is below the key's min_decryption_version; "+
			"lower that setting (%w)", secret.ErrOpen, response)
	}
	return fmt.Errorf("%.0wthe transit key was replaced, or a different key sealed this data; "+
		"check key_name, or restore the key from its backup (%w)", secret.ErrOpen, response)
}

// transportError explains a request that got no complete response.
func transportError(err error) error {
	network, isNetwork := errors.AsType[net.Error](err)
	networkTimeout := isNetwork && network.Timeout()
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)

	kind, remedy := ErrUnreachable, "check that the address setting is correct and the transit server is running"
	switch {
	case errors.Is(err, context.DeadlineExceeded), networkTimeout:
		kind, remedy = ErrTimeout, "check the transit server's load and the network path to that server"
	case untrusted:
		remedy = "the transit server's certificate is not trusted; check tls_ca_cert and tls_server_name"
	case errors.Is(err, errRedirect), errors.Is(err, http.ErrSchemeMismatch):
		kind, remedy = ErrBadResponse, checkAddress
	}
	return fmt.Errorf("%w: %s (%w)", kind, remedy, err)
}

package login

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
)

// The runners of GitHub Actions and Forgejo set these variables in jobs that may request an ID token.
const (
	envIDTokenURL    = "ACTIONS_ID_TOKEN_REQUEST_URL"
	envIDTokenBearer = "ACTIONS_ID_TOKEN_REQUEST_TOKEN"
)

const (
	idTokenAttempts    = 3
	idTokenTimeout     = 15 * time.Second // for each attempt
	maxIDTokenResponse = 64 << 10
)

// fetchJobIDToken requests an ID token from the service that the runner names.
func fetchJobIDToken(ctx context.Context, sys cli.IO, audience string) (string, error) {
	address, bearer := sys.Env(envIDTokenURL), sys.Env(envIDTokenBearer)
	if address == "" || bearer == "" {
		return "", missingIDTokenPermission(sys)
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil || !slices.Contains([]string{"https", "http"}, request.URL.Scheme) {
		return "", fmt.Errorf("%s is not an HTTP URL: let the runner set it, or pass jwt=", envIDTokenURL)
	}
	request.URL.RawQuery = strings.TrimPrefix(request.URL.RawQuery+"&audience="+url.QueryEscape(audience), "&")
	request.Header.Set("Authorization", "Bearer "+bearer)
	request.Header.Set("Accept", "application/json")

	// A bare transport follows no redirects, and has none of the Vault client's headers or TLS settings.
	transport := &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: maxIDTokenResponse}
	if request.URL.Scheme == "https" { // without TLS, a proxy could read both tokens
		transport.Proxy = http.ProxyFromEnvironment
	}

	token, err := requestIDToken(transport, request)
	if err != nil {
		// The transport's errors quote malformed responses.
		return "", fmt.Errorf("%s: %s", request.URL.Host, strings.ReplaceAll(err.Error(), bearer, hiddenToken))
	}
	return token, nil
}

func missingIDTokenPermission(sys cli.IO) error {
	setting := `"id-token: write" to the job's "permissions"`
	if sys.Env("FORGEJO_ACTIONS") == "true" {
		setting = `"enable-openid-connect: true" to the job`
	}
	return fmt.Errorf("the runner offers none. Add %s, or pass jwt=. Pull requests from forks normally get no ID token", setting)
}

// requestIDToken sends the request, and retries transient failures.
func requestIDToken(transport http.RoundTripper, request *http.Request) (string, error) {
	for attempt := 1; ; attempt++ {
		token, transient, err := requestIDTokenOnce(transport, request)
		if !transient {
			return token, err
		}
		if attempt == idTokenAttempts {
			return "", fmt.Errorf("%w, after %d attempts: check that the service is up, and run the job again", err, attempt)
		}

		if slept := timing.Sleep(request.Context(), timing.Backoff(attempt-1, 500*time.Millisecond, timing.NoLimit)); !slept {
			return "", request.Context().Err()
		}
	}
}

// requestIDTokenOnce never quotes the response's body in an error, because the body may contain a token.
func requestIDTokenOnce(transport http.RoundTripper, request *http.Request) (token string, transient bool, err error) {
	ctx, cancel := context.WithTimeout(request.Context(), idTokenTimeout)
	defer cancel()

	response, err := transport.RoundTrip(request.WithContext(ctx))
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return "", false, fmt.Errorf("%w: add the service's CA to the system's trust store, or on Linux to SSL_CERT_FILE", err)
	}
	if err != nil {
		return "", true, err
	}
	defer response.Body.Close()

	switch status := response.StatusCode; {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests:
		return "", true, fmt.Errorf("status %d", status)
	case status >= http.StatusBadRequest:
		return "", false, fmt.Errorf("status %d: check the audience, and that %s is from this job", status, envIDTokenBearer)
	case status >= http.StatusMultipleChoices:
		return "", false, fmt.Errorf("status %d: redirects are not followed. On Forgejo, check ROOT_URL", status)
	}

	body, err := io.ReadAll(io.LimitReader(response.Body, maxIDTokenResponse+1))
	if err != nil {
		return "", true, err
	}
	if len(body) > maxIDTokenResponse {
		return "", false, fmt.Errorf("the response exceeds %d KiB: check %s", maxIDTokenResponse>>10, envIDTokenURL)
	}

	var parsed struct {
		Value string `json:"value"`
	}
	if err := json.Unmarshal(body, &parsed); err != nil || parsed.Value == "" {
		return "", false, fmt.Errorf("the response has no token: check %s", envIDTokenURL)
	}
	return parsed.Value, false, nil
}

package apiproxy

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"
)

// A server that takes longer than this to confirm a cached response counts as unreachable.
const (
	tokenCheckTimeout = 2 * time.Second
	loginCheckTimeout = 10 * time.Second
)

// reuse says when a cached response may be served again. Whatever it says, the cache renews the response's token or lease.
type reuse int

const (
	never reuse = iota

	// ifTokenIsValid is for leases and child tokens.
	ifTokenIsValid

	// ifLoginSucceeds repeats the login. Only the server knows whether the credentials have expired, are used up, or now need MFA.
	ifLoginSucceeds

	// ifPasswordIsAccepted also repeats the login, but serves nothing during an outage. No lockout would limit guesses then.
	ifPasswordIsAccepted
)

// These paths may start with a namespace.
var (
	tokenCreationPath = regexp.MustCompile(`(^|/)auth/token/create(-orphan|/[^/]+)?/?$`)
	passwordLoginPath = regexp.MustCompile(`(^|/)auth/.+/login/.`)
	loginPath         = regexp.MustCompile(`(^|/)auth/.+/login/?$`)
	unwrapPath        = regexp.MustCompile(`(^|/)(sys/wrapping/unwrap|cubbyhole/response)/?$`)
)

// reuseOf lists the responses that are safe to serve twice. Other tokens come from a code that works once: an unwrap, a second
// factor, or an OIDC callback.
func reuseOf(response cachedResponse, secret *api.Secret) reuse {
	if secret.Auth == nil {
		isOneTimePassword := secret.Data["key_type"] == "otp"
		if isOneTimePassword || response.isUnwrapped() || response.Token == "" {
			return never
		}
		return ifTokenIsValid
	}

	switch {
	case response.hasUseLimit(): // the cache cannot tell when the token is used up
		return never
	case tokenCreationPath.MatchString(response.Path):
		return ifTokenIsValid
	case passwordLoginPath.MatchString(response.Path):
		return ifPasswordIsAccepted
	case loginPath.MatchString(response.Path):
		return ifLoginSucceeds
	}
	return never
}

// confirm asks the server whether e may be served to r. If not, and the server has already responded to r, confirm returns that response.
func (c *cache) confirm(r *http.Request, body []byte, e *entry) (ok bool, response *bufferedResponse) {
	if r.Header.Get("X-Vault-MFA") != "" {
		return false, nil
	}

	switch e.reuse {
	case ifTokenIsValid:
		return !c.isRefused(r, e, requestToken(r)), nil
	case ifLoginSucceeds, ifPasswordIsAccepted:
		return c.confirmLogin(r, body, e)
	}
	return false, nil
}

// confirmLogin repeats a login. If the cached token is as good as the new one, it revokes the new one. A client that logs in for each
// request then keeps its token, and so its cached leases.
func (c *cache) confirmLogin(r *http.Request, body []byte, e *entry) (ok bool, response *bufferedResponse) {
	login := r.Clone(r.Context())
	login.Body = io.NopCloser(bytes.NewReader(body))

	if e.reuse == ifPasswordIsAccepted {
		response = c.send(login)
	} else {
		response = c.sendOnce(login, loginCheckTimeout)
		if response.isOutage() {
			return true, nil
		}
	}

	secret, err := api.ParseSecret(bytes.NewReader(response.body.Bytes()))
	hasToken := err == nil && secret != nil && secret.Auth != nil && secret.Auth.ClientToken != ""
	if !hasToken || !grantsTheSame(secret.Auth, e.auth) || c.isRefused(r, e, e.issuedToken) {
		return false, response
	}

	// If the token may not revoke itself, it expires unused.
	c.sendAsToken(r, e, secret.Auth.ClientToken, http.MethodPut, "auth/token/revoke-self")
	return true, nil
}

func grantsTheSame(a, b *api.SecretAuth) bool {
	return a.EntityID == b.EntityID && slices.Equal(a.Policies, b.Policies) && maps.Equal(a.Metadata, b.Metadata)
}

// isRefused reports whether the server refuses token from r's client: it has expired or was revoked, its entity is disabled, or it is
// bound to other addresses. An outage or a rate limit is no refusal.
func (c *cache) isRefused(r *http.Request, e *entry, token string) bool {
	// The default policy allows a lookup only in the token's own namespace. Without either, a denial says nothing about the token.
	origin := c.find(func(other *entry) bool { return other.issuedToken == token && !other.isUnwrapped() })
	mayLookUp := origin != nil && slices.Contains(origin.auth.Policies, "default")

	lookup := c.sendAsToken(r, cmp.Or(origin, e), token, http.MethodGet, "auth/token/lookup-self")
	if lookup.status == http.StatusForbidden {
		return mayLookUp || mentionsInvalidToken(lookup.body.Bytes())
	}
	return lookup.status == http.StatusNotFound // the namespace was deleted
}

// sendAsToken sends a request about token to e's namespace, from the address of r's client.
func (c *cache) sendAsToken(r *http.Request, e *entry, token, method, path string) *bufferedResponse {
	request := r.Clone(r.Context())
	request.Method = method
	request.URL = &url.URL{Path: "/v1/" + path}
	request.Body, request.ContentLength = http.NoBody, 0

	maps.DeleteFunc(request.Header, func(name string, _ []string) bool { return isNeutralHeader(name) })
	request.Header.Set("X-Vault-Request", "true")
	request.Header.Set("X-Vault-Token", token)
	request.Header.Set("X-Vault-Namespace", strings.Trim(e.fullNamespace(), "/"))

	return c.sendOnce(request, tokenCheckTimeout)
}

// sendOnce does not wait for a server that is down. The client cannot cancel the request, because that would look like an outage.
func (c *cache) sendOnce(r *http.Request, timeout time.Duration) *bufferedResponse {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), timeout)
	defer cancel()
	return c.send(r.WithContext(withoutRetries(ctx)))
}

func (c *cache) send(r *http.Request) *bufferedResponse {
	response := &bufferedResponse{header: http.Header{}}
	c.next.ServeHTTP(response, r)
	return response
}

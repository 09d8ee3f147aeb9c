package apiproxy

import (
	"encoding/json"
	"regexp"

	"github.com/hashicorp/vault/api"
)

// reuse is the condition for serving a cached response again. The cache renews the token or lease in every case.
type reuse int

const (
	never reuse = iota

	// ifTokenIsValid is for leases and child tokens.
	ifTokenIsValid

	// ifLoginSucceeds repeats the login. Only the server knows whether the credentials have expired, are used up, or now need MFA.
	ifLoginSucceeds

	// ifServerIsUp is like ifLoginSucceeds, but serves nothing during an outage. No lockout would limit guesses of a password then.
	ifServerIsUp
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
	case hasUseLimit(response.Body): // the cache cannot tell when the token is used up
		return never
	case tokenCreationPath.MatchString(response.Path):
		return ifTokenIsValid
	case passwordLoginPath.MatchString(response.Path):
		return ifServerIsUp
	case loginPath.MatchString(response.Path):
		if !response.HeadersInKey {
			return ifServerIsUp
		}
		return ifLoginSucceeds
	}
	return never
}

// hasUseLimit reads a field of a response that the client library lacks.
func hasUseLimit(body []byte) bool {
	var response struct {
		Auth struct {
			Uses int `json:"num_uses"`
		} `json:"auth"`
	}
	return json.Unmarshal(body, &response) != nil || response.Auth.Uses != 0
}

package apiproxy

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
)

// A server that takes longer than this to confirm a cached response counts as unreachable.
const (
	tokenCheckTimeout = 2 * time.Second
	loginCheckTimeout = 10 * time.Second
)

// verdict is the result of asking the server whether a cached response may be served.
type verdict struct {
	mayServe        bool
	response        *bufferedResponse // set if the server has already responded to the client's request
	wasLookupDenied bool
}

// endsLogin reports whether the server has decided against a cached login, as opposed to being busy or faulty.
func (v verdict) endsLogin() bool {
	if v.response == nil {
		return false
	}

	status := v.response.status
	return status != 0 && status != http.StatusTooManyRequests && status < http.StatusInternalServerError
}

func (c *cache) confirm(r *http.Request, body []byte, e *entry) verdict {
	if r.Header.Get("X-Vault-MFA") != "" {
		return verdict{}
	}

	switch e.reuse {
	case ifTokenIsValid:
		refused := c.isRefused(r, e, requestToken(r))
		return verdict{mayServe: !refused, wasLookupDenied: refused}
	case ifLoginSucceeds, ifServerIsUp:
		return c.confirmLogin(r, body, e)
	}
	return verdict{}
}

// confirmLogin repeats a login. If the cached token is as good as the new one, it revokes the new one. A client that logs in for each
// request then keeps its token, and so its cached leases.
func (c *cache) confirmLogin(r *http.Request, body []byte, e *entry) verdict {
	login := r.Clone(r.Context())
	login.Body = io.NopCloser(bytes.NewReader(body))

	var response *bufferedResponse
	if e.reuse == ifServerIsUp {
		response = c.send(login)
	} else {
		response = c.sendOnce(login, loginCheckTimeout)
		if response.isOutage() {
			return verdict{mayServe: true}
		}
	}

	secret, err := api.ParseSecret(bytes.NewReader(response.body.Bytes()))
	hasToken := err == nil && secret != nil && secret.Auth != nil && secret.Auth.ClientToken != ""
	if !hasToken {
		return verdict{response: response}
	}

	// Another proxy may give its token to several clients, so it must not be revoked.
	if secret.Auth.ClientToken == e.issuedToken {
		return verdict{mayServe: true}
	}
	if cacheStatus := response.header.Get("X-Cache"); cacheStatus == "HIT" || cacheStatus == "MISS" {
		return verdict{response: response}
	}

	isNarrower := hasUseLimit(response.body.Bytes()) || hasShorterTTL(secret.Auth, e.auth)
	if isNarrower || !grantsTheSame(secret.Auth, e.auth) {
		return verdict{response: response}
	}

	fresh := e.tokenInfo()
	fresh.Token = secret.Auth.ClientToken
	if limitsOf(c.lookUp(r, e.tokenInfo())) != limitsOf(c.lookUp(r, fresh)) {
		return verdict{response: response}
	}

	// If the token may not revoke itself, it expires unused.
	c.sendAsToken(r, fresh.Namespace, fresh.Token, http.MethodPut, "auth/token/revoke-self")
	return verdict{mayServe: true}
}

// tokenLimits is what a lookup reveals, and a login's response does not.
type tokenLimits struct {
	status    int
	isInvalid bool
	settings  string
}

func limitsOf(lookup *bufferedResponse) tokenLimits {
	var body struct{ Data map[string]any }
	_ = json.Unmarshal(lookup.body.Bytes(), &body) // an error has no data

	settings := []any{body.Data["bound_cidrs"], body.Data["explicit_max_ttl"], body.Data["period"], body.Data["type"]}
	return tokenLimits{lookup.status, lookup.isInvalidToken(), fmt.Sprint(settings)}
}

func grantsTheSame(a, b *api.SecretAuth) bool {
	return a.EntityID == b.EntityID && slices.Equal(a.Policies, b.Policies) && maps.Equal(a.Metadata, b.Metadata)
}

func hasShorterTTL(a, b *api.SecretAuth) bool {
	return a.LeaseDuration < b.LeaseDuration-1 // TTLs are whole seconds, so one less may be rounding
}

// isRefused reports whether the server refuses token from r's client: it has expired or was revoked, its entity is disabled, or it is
// bound to other addresses. It returns false during an outage or under a rate limit.
func (c *cache) isRefused(r *http.Request, e *entry, token string) bool {
	info := c.agentToken()
	if info.Token == token && info.MayHaveUseLimit {
		return false // using it up would revoke the leases of all clients
	}
	if info.Token != token {
		info = c.describeToken(token, e)
	}

	lookup := c.lookUp(r, info)
	if lookup.status != http.StatusForbidden {
		return lookup.status == http.StatusNotFound // the namespace was deleted
	}

	// The server denies the lookup to a usable token too, unless a policy allows it.
	mayLookUp := slices.Contains(info.Policies, "default") && !e.isLookupDenied
	return mayLookUp || lookup.isInvalidToken()
}

// describeToken describes the token of e's request. The default policy allows a lookup only in the token's own namespace.
func (c *cache) describeToken(token string, e *entry) remote.TokenInfo {
	origin := c.find(func(other *entry) bool { return other.issuedToken == token })
	if origin == nil { // an earlier auto-auth token
		info := c.agentToken()
		info.Token = token
		return info
	}

	info := origin.tokenInfo()
	if origin.isUnwrapped() { // the response does not name the namespace
		info.Namespace = e.fullNamespace()
	}
	return info
}

func (e *entry) tokenInfo() remote.TokenInfo {
	return remote.TokenInfo{Token: e.issuedToken, Namespace: e.fullNamespace(), Policies: e.auth.Policies}
}

func (c *cache) lookUp(r *http.Request, info remote.TokenInfo) *bufferedResponse {
	return c.sendAsToken(r, info.Namespace, info.Token, http.MethodGet, "auth/token/lookup-self")
}

// sendAsToken sends a request without a body from the address of r's client.
func (c *cache) sendAsToken(r *http.Request, namespace, token, method, path string) *bufferedResponse {
	request := r.Clone(r.Context())
	request.Method = method
	request.URL = &url.URL{Path: "/v1/" + path}
	request.Body, request.ContentLength = http.NoBody, 0

	maps.DeleteFunc(request.Header, func(name string, _ []string) bool { return isNeutralHeader(name) })
	request.Header.Set("X-Vault-Request", "true")
	request.Header.Set("X-Vault-Token", token)
	request.Header.Set("X-Vault-Namespace", strings.Trim(namespace, "/"))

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

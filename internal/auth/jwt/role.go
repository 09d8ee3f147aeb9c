package jwt

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
)

const (
	roleFolder = "role/"
	typeJWT    = "jwt"
	typeOIDC   = "oidc"
)

// role says whose tokens may log in, as it is stored.
type role struct {
	Type         string            `json:"role_type" enum:"jwt,oidc" help:"Type of role: \"oidc\" (the default) for browser logins, or \"jwt\" for logins with a JWT."`
	Audiences    []string          `json:"bound_audiences" help:"The token must have one of these audiences."`
	Subject      string            `json:"bound_subject" help:"The subject that the token must have."`
	Claims       boundClaims       `json:"bound_claims" param:",object" help:"Claims that the token must have, as a map from claim name to allowed values. A claim's name may be a JSON pointer."`
	ClaimsGlob   globbed           `json:"bound_claims_glob" param:"bound_claims_type" enum:"string,glob" help:"How the values in bound_claims are matched: \"string\" (the default) requires an exact match, and \"glob\" allows * as a wildcard."`
	UserClaim    string            `json:"user_claim" help:"The claim that contains the user's name."`
	UserPointer  bool              `json:"user_claim_json_pointer" help:"Interpret user_claim as a JSON pointer."`
	GroupsClaim  string            `json:"groups_claim" help:"The claim that lists the user's groups. The claim's name may be a JSON pointer."`
	Mappings     map[string]string `json:"claim_mappings" api:"null" help:"Claims to copy into the token's metadata, as a map from claim name to metadata key. A claim's name may be a JSON pointer."`
	Leeway       leeway            `json:"clock_skew_leeway" param:",any" help:"Allowed clock skew, for JWT roles. 0 means 60s, and -1 allows no skew."`
	ExpiryLeeway leeway            `json:"expiration_leeway" param:",any" help:"For JWT roles: how long a JWT without an exp claim stays valid after the later of its iat and nbf times. 0 means 150s, and -1 means 0s."`
	NotBefore    leeway            `json:"not_before_leeway" param:",any" help:"For JWT roles: a JWT without an nbf or iat claim becomes valid this long before it expires. 0 means 150s, and -1 means 0s."`
	Scopes       []string          `json:"oidc_scopes" help:"Scopes to request in addition to openid."`
	RedirectURIs []string          `json:"allowed_redirect_uris" help:"Callback URLs that the provider may redirect to."`
	Direct       directMode        `json:"direct,omitempty" param:"callback_mode" enum:"client,direct" help:"In client mode (the default), the browser returns to the client application after the login. In direct mode, the browser returns to this server. Direct mode has a risk: an attacker who persuades a user to open a login link can log in as that user."`
	PollInterval int64             `json:"poll_interval,omitempty" param:",seconds,omitempty" answer:"Polling interval in seconds, for direct mode." help:"How long the client waits between polls for the login result, if callback_mode is direct. The default is 5s."`
	MaxAge       int64             `json:"max_age" param:",seconds" help:"Maximum time that may have passed since the user last authenticated with the OIDC provider."` // 0: any
	Verbose      bool              `json:"verbose_oidc_logging" help:"Log which claims were received. Claim values and tokens are never logged."`
	Token        auth.Token        `json:"token"`
}

// roleInfo names a role's answer in the OpenAPI document.
type roleInfo role

func (m *Method) readRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := m.roles.Named(ctx, req)
	if err != nil {
		return nil, err
	}
	shown := *r
	if shown.PollInterval = 0; r.Direct {
		shown.PollInterval = int64(r.pollInterval() / time.Second)
	}
	return &engine.Response{Data: param.Show(&shown)}, nil
}

// writeRole makes a role, or changes what the caller gives of one.
func (m *Method) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return m.roles.Write(ctx, req, &role{Type: typeOIDC}, func(r *role) ([]string, error) {
		before := r.Token
		if err := r.update(req.Data); err != nil {
			return nil, err
		}
		warnings := r.Token.Warnings(m.mount, before)
		if r.Verbose {
			warnings = append(warnings, "verbose_oidc_logging logs the names of received claims at debug level. Claim values and tokens are never logged.")
		}
		return warnings, nil
	})
}

func (r *role) update(d engine.Data) error {
	if err := param.Update(d, r); err != nil {
		return err
	}
	if err := r.Token.Complete(); err != nil {
		return err
	}
	return r.validate()
}

func (r *role) validate() error {
	switch {
	case r.Type != typeJWT && r.Type != typeOIDC:
		return engine.Invalidf("invalid 'role_type': %q; it must be \"oidc\" or \"jwt\"", r.Type)
	case r.UserClaim == "":
		return engine.Invalidf("user_claim is missing: name the claim that identifies the caller, such as \"sub\"")
	case r.Type == typeOIDC && len(r.RedirectURIs) == 0:
		return engine.Invalidf("a role for browser logins needs allowed_redirect_uris; for logins with a JWT, set role_type=jwt")
	case r.Type == typeJWT && len(r.Audiences) == 0 && r.Subject == "" && len(r.Claims) == 0 && len(r.Token.BoundCIDRs) == 0:
		return engine.Invalidf("this role would accept every token of the issuer: restrict it with bound_audiences, bound_subject, bound_claims or token_bound_cidrs")
	}
	taken := map[string]bool{"role": true}
	for claim, name := range r.Mappings {
		if name == "" || taken[name] {
			return engine.Invalidf("claim_mappings: claim %q maps to the metadata key %q, which is empty or already in use; give each claim a unique key", claim, name)
		}
		taken[name] = true
	}
	for _, u := range r.RedirectURIs {
		if p, err := url.Parse(u); err != nil || p.Scheme == "" || p.Fragment != "" {
			return engine.Invalidf("allowed_redirect_uris: %q is not a valid URL", u)
		}
	}
	return nil
}

// redirects says whether the provider may send the browser to uri. Of a URI on
// the user's own machine the port is not compared: a command line listens where
// it can (RFC 8252, section 7.3).
func (r *role) redirects(uri string) bool {
	if slices.Contains(r.RedirectURIs, uri) {
		return true
	}
	u, err := url.Parse(uri)
	if err != nil || !loopback(u) {
		return false
	}
	return slices.ContainsFunc(r.RedirectURIs, func(text string) bool {
		a, err := url.Parse(text)
		return err == nil && loopback(a) && a.Scheme == u.Scheme && a.Hostname() == u.Hostname() && a.EscapedPath() == u.EscapedPath() && a.RawQuery == u.RawQuery
	})
}

func loopback(u *url.URL) bool {
	return u.User == nil && u.Fragment == "" && slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname())
}

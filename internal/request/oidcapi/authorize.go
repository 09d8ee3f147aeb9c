package oidcapi

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// authRequest is an authentication request (https://openid.net/specs/openid-connect-core-1_0.html#AuthRequest).
type authRequest struct {
	Scope           string `param:"scope" help:"Space-separated scopes. Must include openid."`
	ResponseType    string `param:"response_type" help:"Must be code."`
	ResponseMode    string `param:"response_mode" help:"Must be query, if set."`
	ClientID        string `param:"client_id" help:"ID of the client."`
	RedirectURI     string `param:"redirect_uri" help:"URI to redirect the user to."`
	State           string `param:"state" help:"Opaque value that is returned to the client with the code."`
	Nonce           string `param:"nonce" help:"Value for the nonce claim of the ID token."`
	MaxAge          string `param:"max_age" help:"Maximum time since the user last signed in, in seconds."`
	Challenge       string `param:"code_challenge" help:"PKCE code challenge. Required for public clients."`
	ChallengeMethod string `param:"code_challenge_method" help:"PKCE challenge method: S256 or plain."`
	Request         string `param:"request" help:"Not supported."`
	RequestURI      string `param:"request_uri" help:"Not supported."`
}

// authorized is the successful response of the authorize endpoint.
type authorized struct {
	Code     string `json:"code"`
	State    string `json:"state"`
	Location string `json:"location" help:"The client's redirect URI, with the response parameters."`
}

// refusal is an OAuth error response.
type refusal struct {
	Error       string `json:"error"`
	Description string `json:"error_description"`
	State       string `json:"state,omitempty" help:"The value of the state parameter in the authentication request."`
	Location    string `json:"location,omitempty" help:"The client's redirect URI, with the error in its query string. Omitted if this error must not be sent to the redirect URI."`
}

func (a *API) flowRoutes() []engine.Route {
	fields := withNameField("Name of the provider.", param.Fields[authRequest]()...)
	response := engine.Bare{Data: engine.Either{authorized{}, refusal{}}}
	return []engine.Route{{
		Path:     call.OIDCAuthorize,
		Help:     "Issue an authorization code. A client exchanges the code for an ID token that identifies the caller.",
		Fields:   fields,
		Public:   true,
		Self:     true,
		FreeForm: true,
		Answers:  engine.Answers{engine.Read: response, engine.Update: response},
		Read:     call.Handle(a.authorize),
		Write:    call.Handle(a.authorize),
	}}
}

// oauthError is an OAuth error code with its description. The error is passed to the client only if the redirect URI is valid.
type oauthError struct{ code, description string }

// authCode is the stored record of an authorization code. It is keyed by the code's hash, and deleted when it expires.
type authCode struct {
	grant
	Redirect        string `json:"redirect_uri"`
	Nonce           string `json:"nonce,omitempty"`
	Challenge       string `json:"challenge,omitempty"` // PKCE challenge, always in S256 form
	AuthTime        int64  `json:"signed_in"`           // Unix seconds
	Expires         int64  `json:"expires"`             // Unix seconds
	AccessTokenHash string `json:"access,omitempty"`    // set once the code has been exchanged
	Used            bool   `json:"used,omitempty"`
}

const (
	codePrefix   = "oidc/code/"
	codeTTL      = time.Minute
	maxParamSize = 4096 // maximum size in bytes of a state, nonce, scope or redirect_uri parameter
)

// hashSecret returns the base64url SHA-256 of a random secret. Only this hash is stored.
func hashSecret(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func (a *API) authorize(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[authRequest](req.Data)
	if err != nil {
		return nil, err
	}
	p, err := requireProvider(ctx, req)
	if err != nil {
		return nil, err
	}

	app, err := clientByID(ctx, req.Storage, in.ClientID)
	if err != nil {
		return nil, err
	}
	switch { // these errors are not sent to the redirect URI, because that URI is not yet validated
	case app == nil:
		return in.reject("", oauthError{"invalid_client", "no client has this client_id"})
	case !p.allows(app.ID):
		return in.reject("", oauthError{"unauthorized_client", "this client may not use the provider: " +
			"list the client in the provider's allowed_client_ids"})
	case !app.allowsRedirect(in.RedirectURI):
		return in.reject("", oauthError{"invalid_request", "redirect_uri is not registered for this client"})
	}

	issuer, err := a.providerIssuer(c, p, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	redirectWith := func(params url.Values) string { return in.redirectURL(issuer, params) }

	// From here on, the first OAuth error is sent to the redirect URI.
	oauthErr := in.validate(app)
	var user *identity.Caller
	if oauthErr == nil {
		user, oauthErr, err = checkAccess(ctx, c, req, app)
		if err != nil {
			return nil, err
		}
	}

	authTime, err := loginTime(ctx, c)
	if err != nil {
		return nil, err
	}
	if oauthErr == nil && in.MaxAge != "" {
		maxAge, _ := strconv.ParseInt(in.MaxAge, 10, 64) // validate has checked it
		if time.Now().Unix()-authTime > maxAge {
			oauthErr = &oauthError{"login_required", "the user's last sign-in is older than max_age"}
		}
	}
	if oauthErr != nil {
		return in.reject(redirectWith(url.Values{"error": {oauthErr.code}, "error_description": {oauthErr.description}}), *oauthErr)
	}

	code := rand.Text() + rand.Text()
	expires := time.Now().Add(codeTTL).Unix()
	rec := authCode{
		Provider:   req.Data.String("name"),
		ProviderID: p.ID,
		ClientID:   app.ID,
		Entity:     user.Entity.ID,
		Scopes:     p.grantedScopes(in.Scope),
		Redirect:   in.RedirectURI,
		Nonce:      in.Nonce,
		Challenge:  in.s256Challenge(),
		AuthTime:   authTime,
		Expires:    expires,
	}
	if err := storage.PutJSON(req.Storage, codePrefix+hashSecret(code), rec); err != nil {
		return nil, err
	}
	req.Due.Add(expires+1, codePrefix+hashSecret(code)) // deletes the code after its last valid second

	return okResponse(authorized{code, in.State, redirectWith(url.Values{"code": {code}})})
}

// reject responds to an authentication request with an error. location is the redirect target, or "" for no redirect.
func (in *authRequest) reject(location string, r oauthError) (*engine.Response, error) {
	out := refusal{Error: r.code, Description: r.description, Location: location}
	if len(in.State) <= maxParamSize {
		out.State = in.State
	}
	return jsonResponse(http.StatusBadRequest, out)
}

func errorResponse(status int, r oauthError) (*engine.Response, error) {
	return jsonResponse(status, refusal{Error: r.code, Description: r.description})
}

// redirectURL returns the client's redirect URI with the response parameters appended. Existing query parameters are kept.
func (in *authRequest) redirectURL(issuer string, params url.Values) string {
	if in.State != "" && len(in.State) <= maxParamSize { // an oversized state is rejected, and is not echoed in the response
		params.Set("state", in.State)
	}
	params.Set("iss", issuer) // RFC 9207

	separator := "?"
	if strings.Contains(in.RedirectURI, "?") {
		separator = "&"
	}
	return in.RedirectURI + separator + params.Encode()
}

var pkceCharset = regexp.MustCompile(`^[A-Za-z0-9._~-]*$`)

// isPKCEValue reports whether value is a well-formed PKCE challenge or verifier (RFC 7636, 4.1).
func isPKCEValue(value string) bool {
	return len(value) >= 43 && len(value) <= 128 && pkceCharset.MatchString(value)
}

func (in *authRequest) validate(app *client) *oauthError {
	age, err := strconv.ParseInt(in.MaxAge, 10, 64)
	validAge := err == nil && age >= 0

	switch {
	case len(in.State) > maxParamSize || len(in.Nonce) > maxParamSize || len(in.Scope) > maxParamSize:
		return &oauthError{"invalid_request", "state, nonce and scope must each be at most 4096 bytes"}
	case in.Request != "":
		return &oauthError{"request_not_supported", "request objects are not supported"}
	case in.RequestURI != "":
		return &oauthError{"request_uri_not_supported", "request_uri is not supported"}
	case in.ResponseType == "":
		return &oauthError{"invalid_request", "response_type is missing"}
	case in.ResponseType != "code":
		return &oauthError{"unsupported_response_type", "response_type must be code"}
	case in.ResponseMode != "" && in.ResponseMode != "query":
		return &oauthError{"invalid_request", "response_mode must be query"}
	case !slices.Contains(strings.Fields(in.Scope), openid):
		return &oauthError{"invalid_scope", "scope must include openid"}
	case in.MaxAge != "" && !validAge:
		return &oauthError{"invalid_request", "max_age must be a non-negative number of seconds"}
	case app.Type == public && in.Challenge == "":
		return &oauthError{"invalid_request", "PKCE is required for public clients: code_challenge is missing"}
	case in.Challenge == "" && in.ChallengeMethod != "":
		return &oauthError{"invalid_request", "code_challenge is missing"}
	case in.Challenge != "" && !isPKCEValue(in.Challenge):
		return &oauthError{"invalid_request", "code_challenge must be 43 to 128 characters long, " +
			"and contain only letters, digits, '-', '.', '_' and '~'"}
	case in.ChallengeMethod != "" && in.ChallengeMethod != "S256" && in.ChallengeMethod != "plain":
		return &oauthError{"invalid_request", "code_challenge_method must be S256 or plain"}
	}
	return nil
}

// s256Challenge returns the PKCE challenge in S256 form, or "" if the request has none.
func (in *authRequest) s256Challenge() string {
	if in.Challenge == "" || in.ChallengeMethod == "S256" {
		return in.Challenge
	}
	return hashSecret(in.Challenge)
}

// grantedScopes returns the requested scopes that the provider supports. Other scopes are ignored, as the standard specifies.
func (p *provider) grantedScopes(scope string) []string {
	var out []string
	for s := range strings.FieldsSeq(scope) {
		if slices.Contains(p.Scopes, s) && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// checkAccess returns the caller's identity if the caller may use the client app. The caller's policies must allow the request, and
// one of the client's assignments must include the caller.
func checkAccess(ctx context.Context, c *call.Call, req *engine.Request, app *client) (*identity.Caller, *oauthError, error) {
	if c.Token == nil {
		return nil, &oauthError{"login_required", "the user is not signed in"}, nil
	}
	if err := c.CheckPolicies(); err != nil {
		description := "the user's policies do not allow " + string(req.Operation) + " on identity/" + req.Path
		return nil, &oauthError{"access_denied", description}, nil
	}
	user, err := callerIdentity(c)
	if err != nil {
		return nil, &oauthError{"access_denied", err.Error()}, nil
	}

	assigned, err := app.isAssigned(ctx, req.Storage, user)
	if err != nil {
		return nil, nil, err
	}
	if !assigned {
		return nil, &oauthError{"access_denied", "this user is not in any of the client's assignments"}, nil
	}
	return user, nil, nil
}

// loginTime returns the Unix time of the caller's login, or 0 without a token. For a child token, that is the
// creation time of its oldest ancestor with the same entity.
func loginTime(ctx context.Context, c *call.Call) (int64, error) {
	if c.Token == nil {
		return 0, nil
	}

	first := c.Token.CreatedAt().Unix()
	for t, err := range c.Home.Tokens.Line(ctx, c.Tx, c.Token) {
		if err != nil {
			return 0, err
		}
		if t.EntityID == c.Token.EntityID {
			first = min(first, t.CreatedAt().Unix())
		}
	}
	return first, nil
}

package oidcapi

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// tokenRequest is a token request (https://openid.net/specs/openid-connect-core-1_0.html#TokenRequest).
type tokenRequest struct {
	Grant    string `param:"grant_type" help:"Must be authorization_code."`
	Code     string `param:"code" help:"Authorization code from the authorize endpoint."`
	Redirect string `param:"redirect_uri" help:"Must match the redirect_uri of the authorization request."`
	Verifier string `param:"code_verifier" help:"PKCE code verifier."`
	ClientID string `param:"client_id" help:"ID of the client. Not needed if you send it in the Authorization header."`
	Secret   string `param:"client_secret" help:"Secret of the client. Not needed if you send it in the Authorization header."`
}

// tokens is the successful response of the token endpoint.
type tokens struct {
	Access  string `json:"access_token" help:"Valid only for the userinfo endpoint."`
	Type    string `json:"token_type"`
	Expires int64  `json:"expires_in" help:"Lifetime of the access token, in seconds."`
	ID      string `json:"id_token"`
}

// accessToken is the stored record of an access token. It is keyed by the token's hash, and deleted when it expires.
type accessToken struct {
	grant
	Expires int64 `json:"expires"` // Unix seconds
}

const accessTokenPrefix = "oidc/access/"

func (a *API) exchangeRoutes() []engine.Route {
	info := engine.Bare{Data: engine.Either{map[string]any{}, refusal{}}}
	return []engine.Route{
		{
			Path:     "oidc/provider/{name}/token",
			Help:     "Exchange an authorization code for tokens.",
			Fields:   withNameField("Name of the provider.", param.Fields[tokenRequest]()...),
			Public:   true,
			FreeForm: true,
			Answers:  engine.Answers{engine.Update: engine.Bare{Data: engine.Either{tokens{}, refusal{}}}},
			Write:    call.Handle(a.exchange),
		},
		{
			Path:     "oidc/provider/{name}/userinfo",
			Help:     "Return the claims of the user whom the access token identifies.",
			Public:   true,
			FreeForm: true,
			Fields: withNameField("Name of the provider.",
				engine.Field{Name: "access_token", Help: "Access token. Not needed if you send it in a header."}),
			Answers: engine.Answers{engine.Read: info, engine.Update: info},
			Read:    call.Handle(a.userinfo),
			Write:   call.Handle(a.userinfo),
		},
	}
}

var errInvalidGrant = oauthError{
	"invalid_grant",
	"the code is unknown, expired or already used, or it does not match the client, redirect_uri or code_verifier",
}

func (a *API) exchange(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[tokenRequest](req.Data)
	if err != nil {
		return nil, err
	}
	p, err := requireProvider(ctx, req)
	if err != nil {
		return nil, err
	}

	app, usedBasicAuth, err := authenticateClient(ctx, req, in)
	if err != nil {
		return nil, err
	}
	switch {
	case app == nil || !p.allows(app.ID):
		resp, err := errorResponse(http.StatusUnauthorized,
			oauthError{"invalid_client", "the client is unknown, sent the wrong secret, or may not use this provider"})
		if usedBasicAuth {
			resp.Raw.Header = http.Header{"Www-Authenticate": {`Basic realm="strongroom"`}}
		}
		return resp, err
	case in.Grant == "" || in.Code == "":
		return errorResponse(http.StatusBadRequest, oauthError{"invalid_request", "grant_type or code is missing"})
	case in.Grant != "authorization_code":
		return errorResponse(http.StatusBadRequest, oauthError{"unsupported_grant_type", "grant_type must be authorization_code"})
	}

	codeKey := codePrefix + hashSecret(in.Code)
	stored := new(authCode)
	if _, err := storage.GetJSON(ctx, req.Storage, codeKey, stored); err != nil {
		return nil, err
	}
	if stored.ClientID != app.ID || stored.Provider != req.Data.String("name") { // also true for an unknown code
		return errorResponse(http.StatusBadRequest, errInvalidGrant)
	}
	if stored.Used { // a reused code may have been stolen, so revoke the access token issued for it (RFC 6749, 4.1.2)
		req.Storage.Delete(accessTokenPrefix + stored.AccessTokenHash)
		return errorResponse(http.StatusBadRequest, errInvalidGrant)
	}

	stored.Used = true // a refused exchange uses up the code too
	granted, err := stored.revalidate(ctx, c, req)
	if err != nil {
		return nil, err
	}
	if granted == nil || !stored.matches(app, in) {
		if err := storage.PutJSON(req.Storage, codeKey, stored); err != nil {
			return nil, err
		}
		return errorResponse(http.StatusBadRequest, errInvalidGrant)
	}

	out, err := a.issueTokens(ctx, c, req, granted, stored, in.Code)
	if err != nil {
		return nil, err
	}
	stored.AccessTokenHash = hashSecret(out.Access)
	if err := storage.PutJSON(req.Storage, codeKey, stored); err != nil {
		return nil, err
	}
	return okResponse(out)
}

// matches reports whether the request may redeem the code. The code must not have expired, and the request must have the right
// verifier and redirect_uri. That URI must still be registered for the client.
func (stored *authCode) matches(app *client, in *tokenRequest) bool {
	if time.Now().Unix() > stored.Expires {
		return false
	}
	if stored.Redirect != in.Redirect || !app.allowsRedirect(stored.Redirect) {
		return false
	}

	proof := "" // matches only a code that was issued without PKCE
	if in.Verifier != "" {
		proof = hashSecret(in.Verifier)
	}
	return subtle.ConstantTimeCompare([]byte(stored.Challenge), []byte(proof)) == 1
}

// authenticateClient returns the requesting client, or nil if its credentials are invalid. basic reports whether the request used
// HTTP Basic authentication.
func authenticateClient(ctx context.Context, req *engine.Request, in *tokenRequest) (app *client, basic bool, err error) {
	id, secret := in.ClientID, in.Secret
	user, password, basic := (&http.Request{Header: req.Header}).BasicAuth()
	if basic {
		user, userErr := url.QueryUnescape(user) // RFC 6749, 2.3.1
		password, passwordErr := url.QueryUnescape(password)
		if userErr != nil || passwordErr != nil {
			return nil, basic, nil
		}

		idConflicts := id != "" && id != user
		secretConflicts := secret != "" && secret != password
		if idConflicts || secretConflicts {
			return nil, basic, nil
		}
		id, secret = user, password
	}

	app, err = clientByID(ctx, req.Storage, id)
	if err != nil {
		return nil, basic, err
	}
	if app == nil || subtle.ConstantTimeCompare([]byte(app.Secret), []byte(secret)) != 1 {
		return nil, basic, nil
	}
	return app, basic, nil
}

func (a *API) issueTokens(
	ctx context.Context, c *call.Call, req *engine.Request, granted *validGrant, stored *authCode, code string,
) (*tokens, error) {
	app, user := granted.client, granted.user
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, app.Key)
	if err != nil {
		return nil, err
	}
	if !app.canUseKey(k) {
		return nil, engine.Invalidf("the key %q may not sign for this client: add %s to the key's allowed_client_ids", app.Key, app.ID)
	}
	issuer, err := a.providerIssuer(c, granted.provider, stored.Provider)
	if err != nil {
		return nil, err
	}

	now := time.Now()
	claims, err := scopeClaims(ctx, req, granted.scopes, user, now)
	if err != nil {
		return nil, err
	}
	setStandardClaims(claims, issuer, user.Entity.ID, app.ID, c.Namespace, now, app.IDTokenTTL)
	claims["auth_time"] = stored.AuthTime
	if stored.Nonce != "" {
		claims["nonce"] = stored.Nonce
	}

	out := &tokens{Access: rand.Text() + rand.Text(), Type: "Bearer", Expires: app.AccessTokenTTL}
	claims["at_hash"] = halfHash(k.Current.Algorithm, out.Access)
	claims["c_hash"] = halfHash(k.Current.Algorithm, code)
	if out.ID, err = k.Sign(claims); err != nil {
		return nil, err
	}

	rec := accessToken{stored.grant, now.Unix() + app.AccessTokenTTL}
	rec.Scopes = granted.scopes
	req.Due.Add(rec.Expires+1, accessTokenPrefix+hashSecret(out.Access))
	return out, storage.PutJSON(req.Storage, accessTokenPrefix+hashSecret(out.Access), rec)
}

// halfHash computes the at_hash and c_hash claims, which bind an access token and a code to an ID token
// (https://openid.net/specs/openid-connect-core-1_0.html#CodeIDToken).
func halfHash(algorithm, value string) string {
	var sum []byte
	switch {
	case strings.HasSuffix(algorithm, "256"):
		s := sha256.Sum256([]byte(value))
		sum = s[:]
	case strings.HasSuffix(algorithm, "384"):
		s := sha512.Sum384([]byte(value))
		sum = s[:]
	default: // the *512 algorithms and EdDSA use SHA-512
		s := sha512.Sum512([]byte(value))
		sum = s[:]
	}
	return base64.RawURLEncoding.EncodeToString(sum[:len(sum)/2])
}

// scopeClaims returns the claims of the named scopes, filled in with the user's data.
func scopeClaims(ctx context.Context, req *engine.Request, names []string, user *identity.Caller, now time.Time) (map[string]any, error) {
	claims := map[string]any{}
	for _, name := range names {
		s, err := scopes.load(ctx, req.Storage, name)
		if err != nil {
			return nil, err
		}
		if s == nil {
			continue
		}

		template, err := oidc.ParseTemplate(s.Template)
		if err != nil {
			return nil, err
		}
		if err := template.AddClaims(claims, user, now); err != nil {
			return nil, err
		}
	}
	return claims, nil
}

func (a *API) userinfo(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	token := c.RawToken
	if token == "" {
		token = req.Data.String("access_token")
	}

	granted, err := a.validateAccessToken(ctx, c, req, token)
	if err != nil {
		return nil, err
	}
	if granted == nil {
		resp, err := errorResponse(http.StatusUnauthorized,
			oauthError{"invalid_token", "the access token is unknown, has expired or was revoked: sign in again"})
		resp.Raw.Header = http.Header{"Www-Authenticate": {`Bearer error="invalid_token"`}}
		return resp, err
	}

	claims, err := scopeClaims(ctx, req, granted.scopes, granted.user, time.Now())
	if err != nil {
		return nil, err
	}
	claims["sub"] = granted.user.Entity.ID
	return okResponse(claims)
}

// validateAccessToken returns the part of the token's grant that is still allowed, or nil if the token is not valid.
func (a *API) validateAccessToken(ctx context.Context, c *call.Call, req *engine.Request, token string) (*validGrant, error) {
	rec := new(accessToken)
	if _, err := storage.GetJSON(ctx, req.Storage, accessTokenPrefix+hashSecret(token), rec); err != nil {
		return nil, err
	}
	if time.Now().Unix() >= rec.Expires { // also true for an unknown token, whose Expires is 0
		return nil, nil
	}

	granted, err := rec.revalidate(ctx, c, req)
	if err != nil {
		return nil, err
	}
	if granted == nil {
		return nil, nil
	}

	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, granted.client.Key)
	if err != nil {
		return nil, err
	}
	if !granted.client.canUseKey(k) {
		return nil, nil
	}
	return granted, nil
}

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

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// exchanged is a token request (https://openid.net/specs/openid-connect-core-1_0.html#TokenRequest).
type exchanged struct {
	Grant    string `param:"grant_type" help:"authorization_code."`
	Code     string `param:"code" help:"What authorize gave."`
	Redirect string `param:"redirect_uri" help:"The same as there."`
	Verifier string `param:"code_verifier" help:"What PKCE's challenge was made of."`
	ClientID string `param:"client_id" help:"Who asks, if no header says so."`
	Secret   string `param:"client_secret" help:"Its secret, if no header has it."`
}

// tokens are what a client gets for a code.
type tokens struct {
	Access  string `json:"access_token" help:"Opens userinfo, and nothing else."`
	Type    string `json:"token_type"`
	Expires int64  `json:"expires_in" help:"Seconds that access_token lives."`
	ID      string `json:"id_token"`
}

// access is what an access token opens, as it is stored until it ends. It is found by its hash.
type access struct {
	grant
	Expires int64 `json:"expires"` // Unix
}

const accessFolder = "oidc/access/"

func (a *API) exchangeRoutes() []engine.Route {
	info := engine.Bare{Data: engine.Either{map[string]any{}, refusal{}}}
	return []engine.Route{
		{Path: "oidc/provider/{name}/token", Help: "Tokens for the code that authorize gave.", Fields: named("Name of the provider.", param.Fields[exchanged]()...), Public: true, FreeForm: true,
			Answers: engine.Answers{engine.Update: engine.Bare{Data: engine.Either{tokens{}, refusal{}}}}, Write: call.Handle(a.exchange)},
		{Path: "oidc/provider/{name}/userinfo", Help: "Who the person is that an access token is about.", Public: true, FreeForm: true,
			Fields:  named("Name of the provider.", engine.Field{Name: "access_token", Help: "The token, if no header has it."}),
			Answers: engine.Answers{engine.Read: info, engine.Update: info}, Read: call.Handle(a.userinfo), Write: call.Handle(a.userinfo)},
	}
}

var errGrant = refused{"invalid_grant", "the code is unknown, over, used already, or not for this client, redirect_uri or code_verifier"}

func (a *API) exchange(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[exchanged](req.Data)
	if err != nil {
		return nil, err
	}
	p, err := needProvider(ctx, req)
	if err != nil {
		return nil, err
	}
	by, basic, err := authenticate(ctx, req, in)
	switch {
	case err != nil:
		return nil, err
	case by == nil || !p.allows(by.ID):
		resp, err := refuse(http.StatusUnauthorized, refused{"invalid_client", "the client is unknown, its secret is wrong, or it may not use this provider"})
		if basic {
			resp.Raw.Header = http.Header{"Www-Authenticate": {`Basic realm="strongroom"`}}
		}
		return resp, err
	case in.Grant == "" || in.Code == "":
		return refuse(http.StatusBadRequest, refused{"invalid_request", "grant_type or code is missing"})
	case in.Grant != "authorization_code":
		return refuse(http.StatusBadRequest, refused{"unsupported_grant_type", "grant_type must be authorization_code"})
	}
	at := codeFolder + hashed(in.Code)
	given := new(code)
	if _, err := storage.GetJSON(ctx, req.Storage, at, given); err != nil {
		return nil, err
	}
	if given.ClientID != by.ID || given.Provider != req.Data.String("name") {
		return refuse(http.StatusBadRequest, errGrant)
	}
	if given.Used { // somebody else has it too: what it was exchanged for ends (RFC 6749, 4.1.2)
		req.Storage.Delete(accessFolder + given.Access)
		return refuse(http.StatusBadRequest, errGrant)
	}
	given.Used = true
	allowed, err := given.current(ctx, c, req)
	if err != nil {
		return nil, err
	}
	if allowed == nil || !given.matches(by, in) {
		if err := storage.PutJSON(req.Storage, at, given); err != nil {
			return nil, err
		}
		return refuse(http.StatusBadRequest, errGrant)
	}
	out, err := a.tokensFor(ctx, c, req, allowed, given, in.Code)
	if err != nil {
		return nil, err
	}
	given.Access = hashed(out.Access)
	if err := storage.PutJSON(req.Storage, at, given); err != nil {
		return nil, err
	}
	return ok(out)
}

// matches reports whether the code has not expired, and came with its verifier and with a redirect_uri that the client still has.
func (given *code) matches(by *client, in *exchanged) bool {
	proof := ""
	if in.Verifier != "" {
		proof = hashed(in.Verifier)
	}
	return time.Now().Unix() <= given.Expires && given.Redirect == in.Redirect && by.redirects(given.Redirect) &&
		subtle.ConstantTimeCompare([]byte(given.Challenge), []byte(proof)) == 1
}

// authenticate returns the client that asks, if it proves to be that; basic: it tried to by a header.
func authenticate(ctx context.Context, req *engine.Request, in *exchanged) (by *client, basic bool, err error) {
	id, secret := in.ClientID, in.Secret
	if user, password, ok := (&http.Request{Header: req.Header}).BasicAuth(); ok {
		basic = true
		user, err1 := url.QueryUnescape(user) // RFC 6749, 2.3.1
		password, err2 := url.QueryUnescape(password)
		if err1 != nil || err2 != nil || secret != "" && secret != password || id != "" && id != user {
			return nil, basic, nil
		}
		id, secret = user, password
	}
	by, err = clientByID(ctx, req.Storage, id)
	if err != nil || by == nil || subtle.ConstantTimeCompare([]byte(by.Secret), []byte(secret)) != 1 {
		return nil, basic, err
	}
	return by, basic, nil
}

// tokensFor issues the tokens for a code, whose value is text.
func (a *API) tokensFor(ctx context.Context, c *call.Call, req *engine.Request, allowed *permission, given *code, text string) (*tokens, error) {
	by, who := allowed.client, allowed.person
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, by.Key)
	if err != nil {
		return nil, err
	}
	if !by.signs(k) {
		return nil, engine.Invalidf("the key %q may not sign for this client: add %s to its allowed_client_ids", by.Key, by.ID)
	}
	issuer, err := a.providerIssuer(c, allowed.provider, given.Provider)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	claims, err := claimed(ctx, req, allowed.scopes, who, now)
	if err != nil {
		return nil, err
	}
	standard(claims, issuer, who.Entity.ID, by.ID, c.Namespace, now, by.IDTokenTTL)
	claims["auth_time"] = given.SignedIn
	if given.Nonce != "" {
		claims["nonce"] = given.Nonce
	}
	out := &tokens{Access: rand.Text() + rand.Text(), Type: "Bearer", Expires: by.AccessTokenTTL}
	claims["at_hash"], claims["c_hash"] = halfHash(k.Signs.Algorithm, out.Access), halfHash(k.Signs.Algorithm, text)
	if out.ID, err = k.Sign(claims); err != nil {
		return nil, err
	}
	rec := access{given.grant, now.Unix() + by.AccessTokenTTL}
	rec.Scopes = allowed.scopes
	req.Due.Add(rec.Expires+1, accessFolder+hashed(out.Access))
	return out, storage.PutJSON(req.Storage, accessFolder+hashed(out.Access), rec)
}

// halfHash is how a token is bound to an ID token (https://openid.net/specs/openid-connect-core-1_0.html#CodeIDToken).
func halfHash(algorithm, text string) string {
	var sum []byte
	switch {
	case strings.HasSuffix(algorithm, "256"):
		s := sha256.Sum256([]byte(text))
		sum = s[:]
	case strings.HasSuffix(algorithm, "384"):
		s := sha512.Sum384([]byte(text))
		sum = s[:]
	default: // EdDSA hashes with SHA-512 too
		s := sha512.Sum512([]byte(text))
		sum = s[:]
	}
	return base64.RawURLEncoding.EncodeToString(sum[:len(sum)/2])
}

// claimed are the claims about who that the scopes name.
func claimed(ctx context.Context, req *engine.Request, names []string, who *identity.Caller, now time.Time) (map[string]any, error) {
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
		template.Fill(claims, who, now)
	}
	return claims, nil
}

func (a *API) userinfo(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	text := c.RawToken
	if text == "" {
		text = req.Data.String("access_token")
	}
	allowed, err := a.accessOf(ctx, c, req, text)
	if err != nil {
		return nil, err
	}
	if allowed == nil {
		resp, err := refuse(http.StatusUnauthorized, refused{"invalid_token", "the access token is unknown, has expired or was withdrawn: sign in again"})
		resp.Raw.Header = http.Header{"Www-Authenticate": {`Bearer error="invalid_token"`}}
		return resp, err
	}
	claims, err := claimed(ctx, req, allowed.scopes, allowed.person, time.Now())
	if err != nil {
		return nil, err
	}
	claims["sub"] = allowed.person.Entity.ID
	return ok(claims)
}

// accessOf returns what an access token allows now, or nil.
func (a *API) accessOf(ctx context.Context, c *call.Call, req *engine.Request, token string) (*permission, error) {
	rec := new(access)
	if _, err := storage.GetJSON(ctx, req.Storage, accessFolder+hashed(token), rec); err != nil || time.Now().Unix() >= rec.Expires {
		return nil, err
	}
	allowed, err := rec.current(ctx, c, req)
	if err != nil || allowed == nil {
		return nil, err
	}
	k, err := a.keys.Load(ctx, req.Storage, req.Namespace, allowed.client.Key)
	if err != nil || !allowed.client.signs(k) {
		return nil, err
	}
	return allowed, nil
}

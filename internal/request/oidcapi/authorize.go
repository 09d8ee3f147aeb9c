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

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// asked is an authentication request (https://openid.net/specs/openid-connect-core-1_0.html#AuthRequest).
type asked struct {
	Scope           string `param:"scope" help:"Scopes, with spaces between them; openid is one of them."`
	ResponseType    string `param:"response_type" help:"code."`
	ResponseMode    string `param:"response_mode" help:"query, or nothing."`
	ClientID        string `param:"client_id" help:"Who asks."`
	RedirectURI     string `param:"redirect_uri" help:"Where the person is sent back to."`
	State           string `param:"state" help:"What the client gets back with the code."`
	Nonce           string `param:"nonce" help:"What the ID token is to hold."`
	MaxAge          string `param:"max_age" help:"Seconds since the person last signed in, at most."`
	Challenge       string `param:"code_challenge" help:"PKCE's challenge, which public clients must send."`
	ChallengeMethod string `param:"code_challenge_method" help:"S256, or plain."`
	Request         string `param:"request" help:"Not supported."`
	RequestURI      string `param:"request_uri" help:"Not supported."`
}

// authorized is where the browser goes on to.
type authorized struct {
	Code     string `json:"code"`
	State    string `json:"state"`
	Location string `json:"location" help:"The client's address, with all that it gets."`
}

// refusal is an error in the words of OAuth.
type refusal struct {
	Error       string `json:"error"`
	Description string `json:"error_description"`
	State       string `json:"state,omitempty" help:"The state of the authentication request."`
	Location    string `json:"location,omitempty" help:"The client's address, with the error, if the browser may go there."`
}

func (a *API) flowRoutes() []engine.Route {
	provided := named("Name of the provider.", param.Fields[asked]()...)
	answer := engine.Bare{Data: engine.Either{authorized{}, refusal{}}}
	return []engine.Route{{Path: call.OIDCAuthorize, Help: "A code with which a client learns who the caller is.", Fields: provided, Public: true, Self: true, FreeForm: true,
		Answers: engine.Answers{engine.Read: answer, engine.Update: answer}, Read: call.Handle(a.authorize), Write: call.Handle(a.authorize)}}
}

// refused says why a request failed; the client is told if the browser may go to it.
type refused struct{ code, text string }

// code is what a client gets an ID token for, as it is stored until it ends. It is found by its hash.
type code struct {
	grant
	Redirect  string `json:"redirect_uri"`
	Nonce     string `json:"nonce,omitempty"`
	Challenge string `json:"challenge,omitempty"` // in the form of S256
	SignedIn  int64  `json:"signed_in"`           // Unix
	Expires   int64  `json:"expires"`             // Unix
	Access    string `json:"access,omitempty"`    // the hash of the access token that it was exchanged for
	Used      bool   `json:"used,omitempty"`
}

const (
	codeFolder = "oidc/code/"
	codeLife   = time.Minute
	maxText    = 4096 // bytes of each parameter that clients choose
)

// hashed is how a random text is stored that opens something.
func hashed(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func (a *API) authorize(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	in, err := param.Decode[asked](req.Data)
	if err != nil {
		return nil, err
	}
	p, err := needProvider(ctx, req)
	if err != nil {
		return nil, err
	}
	by, err := clientByID(ctx, req.Storage, in.ClientID)
	if err != nil {
		return nil, err
	}
	switch { // the browser stays here: nobody has said where it might go
	case by == nil:
		return in.refuse("", refused{"invalid_client", "no client has this client_id"})
	case !p.allows(by.ID):
		return in.refuse("", refused{"unauthorized_client", "this client may not use the provider: list it in allowed_client_ids"})
	case !by.redirects(in.RedirectURI):
		return in.refuse("", refused{"invalid_request", "redirect_uri is not one of those that are registered for the client"})
	}
	issuer, err := a.providerIssuer(c, p, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	back := func(more url.Values) string { return in.answer(issuer, more) }
	fault := in.check(by)
	var who *identity.Caller
	if fault == nil {
		if who, fault, err = admit(ctx, c, req, by); err != nil {
			return nil, err
		}
	}
	signedIn, err := since(ctx, c)
	if err != nil {
		return nil, err
	}
	if limit, _ := strconv.ParseInt(in.MaxAge, 10, 64); fault == nil && in.MaxAge != "" && time.Now().Unix()-signedIn > limit {
		fault = &refused{"login_required", "the person signed in longer ago than max_age allows"}
	}
	if fault != nil {
		return in.refuse(back(url.Values{"error": {fault.code}, "error_description": {fault.text}}), *fault)
	}
	text, expires := rand.Text()+rand.Text(), time.Now().Add(codeLife).Unix()
	rec := code{grant: grant{Provider: req.Data.String("name"), ProviderID: p.ID, ClientID: by.ID, Entity: who.Entity.ID, Scopes: p.granted(in.Scope)},
		Redirect: in.RedirectURI, Nonce: in.Nonce, Challenge: in.challenge(), SignedIn: signedIn, Expires: expires}
	if err := storage.PutJSON(req.Storage, codeFolder+hashed(text), rec); err != nil {
		return nil, err
	}
	req.Due.Add(expires+1, codeFolder+hashed(text))
	return ok(authorized{text, in.State, back(url.Values{"code": {text}})})
}

// refuse responds to an authentication request with an error. location is where the browser goes next, if anywhere.
func (in *asked) refuse(location string, r refused) (*engine.Response, error) {
	out := refusal{Error: r.code, Description: r.text, Location: location}
	if len(in.State) <= maxText {
		out.State = in.State
	}
	return bare(http.StatusBadRequest, out)
}

func refuse(status int, r refused) (*engine.Response, error) {
	return bare(status, refusal{Error: r.code, Description: r.text})
}

// answer is the client's address with what it gets. What it had in its query stays.
func (in *asked) answer(issuer string, more url.Values) string {
	if in.State != "" && len(in.State) <= maxText { // a longer one is refused, and must not grow the response
		more.Set("state", in.State)
	}
	more.Set("iss", issuer) // RFC 9207
	mark := "?"
	if strings.Contains(in.RedirectURI, "?") {
		mark = "&"
	}
	return in.RedirectURI + mark + more.Encode()
}

var proofKey = regexp.MustCompile(`^[A-Za-z0-9._~-]*$`)

// isProofKey tells whether text can be a challenge or a verifier of PKCE (RFC 7636, 4.1).
func isProofKey(text string) bool {
	return len(text) >= 43 && len(text) <= 128 && proofKey.MatchString(text)
}

// check says what is wrong with a request of the client by; nil: nothing.
func (in *asked) check(by *client) *refused {
	age, err := strconv.ParseInt(in.MaxAge, 10, 64)
	switch {
	case len(in.State) > maxText || len(in.Nonce) > maxText || len(in.Scope) > maxText:
		return &refused{"invalid_request", "state, nonce and scope have at most 4096 bytes each"}
	case in.Request != "":
		return &refused{"request_not_supported", "request objects are not supported"}
	case in.RequestURI != "":
		return &refused{"request_uri_not_supported", "request_uri is not supported"}
	case in.ResponseType == "":
		return &refused{"invalid_request", "response_type is missing"}
	case in.ResponseType != "code":
		return &refused{"unsupported_response_type", "response_type must be code"}
	case in.ResponseMode != "" && in.ResponseMode != "query":
		return &refused{"invalid_request", "response_mode must be query"}
	case !slices.Contains(strings.Fields(in.Scope), openid):
		return &refused{"invalid_scope", "scope must hold openid"}
	case in.MaxAge != "" && (err != nil || age < 0):
		return &refused{"invalid_request", "max_age is no number of seconds"}
	case by.Type == public && in.Challenge == "":
		return &refused{"invalid_request", "PKCE is required for public clients: code_challenge is missing"}
	case in.Challenge == "" && in.ChallengeMethod != "":
		return &refused{"invalid_request", "code_challenge is missing"}
	case in.Challenge != "" && !isProofKey(in.Challenge):
		return &refused{"invalid_request", "code_challenge must have 43 to 128 unreserved characters"}
	case in.ChallengeMethod != "" && in.ChallengeMethod != "S256" && in.ChallengeMethod != "plain":
		return &refused{"invalid_request", "code_challenge_method must be S256 or plain"}
	}
	return nil
}

// challenge is that of PKCE, in the form of S256; "": none.
func (in *asked) challenge() string {
	if in.Challenge == "" || in.ChallengeMethod == "S256" {
		return in.Challenge
	}
	return hashed(in.Challenge)
}

// granted are the scopes of the provider among those that were asked for. Others are ignored, as the standard has it.
func (p *provider) granted(scope string) []string {
	var out []string
	for _, s := range strings.Fields(scope) {
		if slices.Contains(p.Scopes, s) && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// admit returns who asks, if they may use the client by: their policies must allow the path, and an assignment of the client name them.
func admit(ctx context.Context, c *call.Call, req *engine.Request, by *client) (*identity.Caller, *refused, error) {
	if c.Token == nil {
		return nil, &refused{"login_required", "nobody is signed in"}, nil
	}
	if c.CheckPolicies() != nil {
		return nil, &refused{"access_denied", "the person's policies do not allow " + string(req.Operation) + " on identity/" + req.Path}, nil
	}
	who, err := caller(c)
	if err != nil {
		return nil, &refused{"access_denied", err.Error()}, nil
	}
	admitted, err := by.admits(ctx, req.Storage, who)
	if err == nil && !admitted {
		return nil, &refused{"access_denied", "no assignment of the client allows this person to use it"}, nil
	}
	return who, nil, err
}

// since is when the caller signed in: a token that was made with another counts from that one's login. 0: nobody did.
func since(ctx context.Context, c *call.Call) (int64, error) {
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

package pki

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// acme issues certificates to clients that prove control of the requested names (RFC 8555). Clients authenticate with signatures,
// not with tokens.
type acme struct {
	configs   *configStore
	issuing   *issuing
	nonces    *nonceSource
	validator validator // checks whether a client controls a name

	publicDisabled bool // see publicACMEDisabled
}

// directory is an ACME directory, the entry point for clients. Each account belongs to one directory.
type directory struct {
	path   string // relative to the mount, such as "acme" or "roles/web/acme"
	issuer string // if empty, the role's issuer is used
	role   string // if empty, the role comes from the order's profile, or else from default_directory_policy
}

// directoryOf uses the route's parameters instead of searching the path, because a role or issuer may be named "acme".
func directoryOf(req *engine.Request) directory {
	d := directory{path: "acme", issuer: req.Data.String("issuer_ref"), role: req.Data.String("role")}
	if d.role != "" {
		d.path = "roles/" + d.role + "/" + d.path
	}
	if d.issuer != "" {
		d.path = "issuer/" + d.issuer + "/" + d.path
	}
	return d
}

// acmeRequest is a request from an ACME client. authenticate fills in key, account and payload.
type acmeRequest struct {
	*engine.Request
	config    *config
	directory directory
	eabPolicy string      // the one in effect, which may be stricter than that of config
	key       *accountKey // the key that signed the request
	account   *account    // the key's account; nil if the request has a jwk instead of a kid
	payload   []byte      // empty if the client only reads (POST-as-GET)
}

// url returns the absolute URL of path, which is relative to the request's ACME directory.
func (v *acmeRequest) url(path string) string {
	return v.config.Path + "/" + v.directory.path + "/" + path
}

// decodePayload leaves out unchanged if the payload is empty.
func (v *acmeRequest) decodePayload(out any) error {
	if len(v.payload) == 0 {
		return nil
	}
	if json.Unmarshal(v.payload, out) != nil {
		return problemf(malformed, "the payload is not the JSON object that this URL expects")
	}
	return nil
}

// routes gives every ACME directory (default, per-role or per-issuer) the same set of routes.
func (h *acme) routes() []engine.Route {
	issuer := ref("issuer_ref")
	role := engine.Field{Name: "role", Required: true, Help: "Name of the role."}
	fieldsByPrefix := map[string][]engine.Field{
		"":                                  nil,
		"roles/{role}/":                     {role},
		"issuer/{issuer_ref}/":              {issuer},
		"issuer/{issuer_ref}/roles/{role}/": {issuer, role},
	}

	all := append(h.configRoutes(), accountRoutes()...)
	for prefix, fields := range fieldsByPrefix {
		all = append(all, h.directoryRoutes(prefix+"acme/", fields)...)
	}
	slices.SortFunc(all, func(a, b engine.Route) int { return cmp.Compare(a.Path, b.Path) })
	return all
}

func (h *acme) directoryRoutes(prefix string, fields []engine.Field) (all []engine.Route) {
	addPublicRoute := func(path, help string, external bool, response any, read engine.Handler) {
		all = append(all, engine.Route{
			Path:     prefix + path,
			Help:     help,
			Public:   true,
			External: external,
			Fields:   fields,
			Answers:  engine.Answers{engine.Read: response},
			Read:     read,
		})
	}
	addPublicRoute("directory", "The ACME directory (RFC 8555), which lists the URLs of the other ACME endpoints.",
		false, engine.Bare{Data: directoryShown{}}, h.showDirectory)
	addPublicRoute("new-nonce", "Get a nonce for an ACME client's next request.", true, engine.Stream("*/*"), h.newNonce)

	all = append(all, engine.Route{
		Path:    prefix + "renewal-info/{cert_id}",
		Help:    "Get the suggested time window for renewing a certificate (RFC 9773).",
		Public:  true,
		Answers: engine.Answers{engine.Read: engine.Bare{Data: renewalShown{}}},
		Read:    h.renewalInfo,
		Fields: append(slices.Clip(fields), engine.Field{
			Name:     "cert_id",
			Required: true,
			Help:     "The issuer's key identifier and the certificate's serial number, each base64url-encoded, joined by a dot.",
		}),
	})

	addSignedRoute := func(path, help string, handle signedHandler, ids ...engine.Field) {
		routeFields := slices.Concat(fields, ids, []engine.Field{
			{Name: "protected", Help: "Protected header of the JWS, base64url-encoded."},
			{Name: "payload", Help: "Payload of the JWS, base64url-encoded. Empty for a POST-as-GET request."},
			{Name: "signature", Help: "Signature of the JWS, base64url-encoded."},
		})
		all = append(all, engine.Route{
			Path:    prefix + path,
			Help:    help,
			Public:  true,
			Fields:  routeFields,
			Answers: engine.Answers{engine.Update: engine.Stream("*/*")},
			Write:   h.requireSignature(path, handle),
		})
	}
	idField := func(name string) engine.Field { return engine.Field{Name: name, Required: true, Help: "ID."} }
	addSignedRoute("new-account", "Register an ACME account, or look up an existing one.", newAccount)
	addSignedRoute("account/{kid}", "Read, update or deactivate an ACME account.", updateAccount, idField("kid"))
	addSignedRoute("key-change", "Change the key of an ACME account.", changeKey)
	addSignedRoute("new-order", "Order a certificate through ACME.", h.newOrder)
	addSignedRoute("orders", "List the orders of an ACME account.", listOrders)
	addSignedRoute("order/{order_id}", "Read an ACME order.", showOrder, idField("order_id"))
	addSignedRoute("order/{order_id}/finalize", "Submit the CSR for an order whose names have been validated.",
		h.finalize, idField("order_id"))
	addSignedRoute("order/{order_id}/cert", "Download an order's certificate and its chain.", h.download, idField("order_id"))
	addSignedRoute("authorization/{auth_id}", "An ACME authorization, with the challenges that prove control of a name.",
		handleAuthorization, idField("auth_id"))
	addSignedRoute("challenge/{auth_id}/{challenge_type}", "Ask the server to validate a challenge.",
		h.handleChallenge, idField("auth_id"), idField("challenge_type"))
	addSignedRoute("revoke-cert", "Revoke a certificate through ACME.", h.revokeCert)

	return append(all, engine.Route{
		Path:    prefix + "new-eab",
		Help:    "Generate an external account binding (EAB) key for a new ACME account.",
		Fields:  fields,
		Answers: engine.Answers{engine.Update: bindingMade{}},
		Write:   newBinding,
	})
}

// directoryShown is the directory object (RFC 8555, 7.1.1).
type directoryShown struct {
	NewNonce    string        `json:"newNonce"`
	NewAccount  string        `json:"newAccount"`
	NewOrder    string        `json:"newOrder"`
	RevokeCert  string        `json:"revokeCert"`
	KeyChange   string        `json:"keyChange"`
	RenewalInfo string        `json:"renewalInfo"`
	Meta        directoryMeta `json:"meta"`
}

type directoryMeta struct {
	EABRequired bool              `json:"externalAccountRequired"`
	Profiles    map[string]string `json:"profiles,omitempty"` // maps profile names to descriptions (draft-ietf-acme-profiles)
}

func (h *acme) showDirectory(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	v, err := h.resolveDirectory(ctx, req)
	if err != nil {
		return problemResponse(err)
	}

	meta := directoryMeta{EABRequired: v.eabPolicy != eabNotRequired}
	if v.directory.role == "" {
		meta.Profiles = map[string]string{}
		for _, name := range v.config.acme().Profiles {
			meta.Profiles[name] = "Certificates issued with the role " + name + "."
		}
	}

	return jsonResponse(http.StatusOK, directoryShown{
		NewNonce:    v.url("new-nonce"),
		NewAccount:  v.url("new-account"),
		NewOrder:    v.url("new-order"),
		RevokeCert:  v.url("revoke-cert"),
		KeyChange:   v.url("key-change"),
		RenewalInfo: v.url("renewal-info"),
		Meta:        meta,
	}), nil
}

func (h *acme) newNonce(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	v, err := h.resolveDirectory(ctx, req)
	if err != nil {
		return problemResponse(err)
	}
	return h.addACMEHeaders(v, &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: "application/octet-stream"}}), nil
}

// resolveDirectory loads the settings for the request's directory. It fails if that directory is disabled or misconfigured.
func (h *acme) resolveDirectory(ctx context.Context, req *engine.Request) (*acmeRequest, error) {
	c, err := h.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if !c.acme().Enabled {
		return nil, engine.Errorf(engine.NotFound, "ACME is disabled: an operator can enable it by setting enabled=true at config/acme")
	}
	if missing := c.missingACMESetup(req); missing != "" {
		return nil, problemf(serverInternal, "%s", missing)
	}

	v := &acmeRequest{Request: req, config: c, directory: directoryOf(req), eabPolicy: c.acme().EABPolicy}
	if h.publicDisabled {
		v.eabPolicy = eabAlwaysRequired
	}
	_, _, err = h.roleAndIssuer(ctx, v, "")
	return v, err
}

// missingACMESetup describes what an operator must still configure before ACME works. It returns "" if the setup is complete.
func (c *config) missingACMESetup(req *engine.Request) string {
	if c.Path == "" {
		return "ACME needs the URL of this mount: write https://…/v1/" + strings.TrimSuffix(req.Mount.Path, "/") +
			" to the path field of config/cluster"
	}
	for _, name := range []string{"Replay-Nonce", "Link", "Location"} {
		if !headerAllowed(req, name) {
			return "ACME needs response headers that this mount does not allow: " +
				"run vault secrets tune -allowed-response-headers=Replay-Nonce " +
				"-allowed-response-headers=Link -allowed-response-headers=Location " + req.Mount.Path
		}
	}
	return ""
}

func headerAllowed(req *engine.Request, name string) bool {
	return slices.ContainsFunc(req.Mount.ResponseHeaders, func(allowed string) bool { return strings.EqualFold(allowed, name) })
}

// addACMEHeaders adds a new nonce and the directory link to resp, and removes the headers that the mount does not allow.
func (h *acme) addACMEHeaders(v *acmeRequest, resp *engine.Response) *engine.Response {
	if resp.Raw.Header == nil {
		resp.Raw.Header = http.Header{}
	}
	resp.Raw.Header.Set("Replay-Nonce", h.nonces.next())
	resp.Raw.Header.Add("Link", "<"+v.url("directory")+`>;rel="index"`)

	for name := range resp.Raw.Header {
		if !headerAllowed(v.Request, name) {
			resp.Raw.Header.Del(name)
		}
	}
	return resp
}

// jsonResponse returns a response whose body is plain JSON, without the API's usual envelope.
func jsonResponse(status int, body any) *engine.Response {
	encoded, _ := json.Marshal(body) // callers pass only our own types, which always encode
	return &engine.Response{Raw: &engine.Raw{Status: status, ContentType: "application/json", Header: http.Header{}, Body: encoded}}
}

func withLocation(resp *engine.Response, url string) *engine.Response {
	resp.Raw.Header.Set("Location", url)
	return resp
}

// Package oidcapi serves identity/oidc/. It issues tokens that identify this server's users to other systems
// (https://developer.hashicorp.com/vault/docs/secrets/identity/identity-token).
package oidcapi

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// API serves identity/oidc/ in all namespaces. It is safe for concurrent use.
type API struct {
	keys *oidc.KeyCache
	addr string // the URL at which clients reach this node, and the default OIDC issuer
}

// New returns the API for a node that clients reach at the URL addr. addr is empty if the URL is unknown.
func New(addr string) *API {
	return &API{keys: oidc.NewKeyCache(), addr: strings.TrimSuffix(addr, "/")}
}

// Routes returns the API's routes, relative to identity/.
func (a *API) Routes() []engine.Route {
	return slices.Concat(a.configRoutes(), a.keyRoutes(), a.roleRoutes(), a.tokenRoutes(),
		a.providerRoutes(), a.clientRoutes(), a.flowRoutes(), a.exchangeRoutes())
}

// collection is a set of stored records of one type, keyed by name.
type collection[T any] struct {
	prefix string // key prefix in the namespace's storage, with a trailing slash
	kind   string // name of the record type, for error messages
}

// load returns nil if the record does not exist.
func (d collection[T]) load(ctx context.Context, v storage.View, name string) (*T, error) {
	t := new(T)
	found, err := storage.GetJSON(ctx, v, d.prefix+name, t)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	return t, nil
}

func (d collection[T]) require(ctx context.Context, v storage.View, name string) (*T, error) {
	t, err := d.load(ctx, v, name)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, engine.Invalidf("there is no %s %q", d.kind, name)
	}
	return t, nil
}

func (d collection[T]) put(v storage.View, name string, t *T) error {
	return storage.PutJSON(v, d.prefix+name, t)
}

func (d collection[T]) forEach(ctx context.Context, v storage.View, f func(name string, t *T) error) error {
	names, err := v.List(ctx, d.prefix, "", 0)
	if err != nil {
		return err
	}

	for _, name := range names {
		t, err := d.load(ctx, v, name)
		if err != nil {
			return err
		}
		if t == nil {
			continue
		}
		if err := f(name, t); err != nil {
			return err
		}
	}
	return nil
}

func (d collection[T]) read(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	t, err := d.load(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(t)}, nil
}

func (d collection[T]) list(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	names, err := req.Storage.List(ctx, d.prefix, "", 0)
	return listResponse(names, err)
}

func (d collection[T]) exists(ctx context.Context, req *engine.Request) (bool, error) {
	version, err := req.Storage.Version(ctx, d.prefix+req.Data.String("name"))
	return version != 0, err
}

func listResponse(names []string, err error) (*engine.Response, error) {
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: names}}, nil
}

// sortedSet returns a sorted copy of list without duplicates. Vault stores the lists in its OIDC objects in the same form.
func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func checkName(kind, name string) error {
	if !call.ValidName(name) {
		return engine.Invalidf("the %s name must be 1 to 128 letters, digits, '_', '-' or '.', "+
			"and must not start or end with '-' or '.'", kind)
	}
	return nil
}

func withNameField(help string, more ...engine.Field) []engine.Field {
	return append([]engine.Field{{Name: "name", Help: help}}, more...)
}

type config struct {
	Issuer string `json:"issuer" help:"URL at which verifiers reach this server, such as https://vault.example.com:8200. Defaults to the active node's api_addr."`
}

const configKey = "oidc/config"

func (a *API) configRoutes() []engine.Route {
	return []engine.Route{{
		Path:    "oidc/config",
		Help:    "Configure the issuer of identity tokens.",
		Fields:  param.Fields[config](),
		AnyNode: true,
		Answers: engine.Answers{engine.Read: param.Answer[config]{}, engine.Update: engine.Maybe{Data: engine.Envelope{}}},
		Read:    readConfig,
		Write:   writeConfig,
	}}
}

func readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c := new(config)
	_, err := storage.GetJSON(ctx, req.Storage, configKey, c)
	return &engine.Response{Data: param.Show(c)}, err
}

func writeConfig(_ context.Context, req *engine.Request) (*engine.Response, error) {
	if !req.Data.Has("issuer") {
		return nil, nil
	}

	c, err := param.Decode[config](req.Data)
	if err != nil {
		return nil, err
	}
	if c.Issuer, err = cleanIssuer(c.Issuer); err != nil {
		return nil, err
	}

	if err := storage.PutJSON(req.Storage, configKey, c); err != nil {
		return nil, err
	}
	if c.Issuer == "" {
		return nil, nil
	}
	return &engine.Response{Warnings: []string{"Services that verify identity tokens must now expect the new issuer, " +
		"and must fetch the public keys from its URL. Tokens with another issuer no longer pass introspection."}}, nil
}

// cleanIssuer validates issuer and removes its trailing slash.
func cleanIssuer(issuer string) (string, error) {
	if issuer == "" {
		return "", nil
	}

	if !isIssuerURL(issuer) {
		return "", engine.Invalidf("issuer must be a URL such as https://vault.example.com:8200, without a query or fragment")
	}
	return strings.TrimSuffix(issuer, "/"), nil
}

// isIssuerURL reports whether issuer is an HTTP or HTTPS URL with a host, and without a user, query or fragment.
func isIssuerURL(issuer string) bool {
	u, err := url.Parse(issuer)
	if err != nil {
		return false
	}

	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasQuery := u.RawQuery != "" || u.ForceQuery
	hasFragment := strings.Contains(issuer, "#")
	return isHTTP && u.Host != "" && u.User == nil && !hasQuery && !hasFragment
}

// baseURL returns the URL of identity/oidc in c's namespace, based on the configured issuer or else this node's address.
func (a *API) baseURL(c *call.Call, configured string) (string, error) {
	if configured == "" {
		configured = a.addr
	}
	if configured == "" {
		return "", engine.Errorf(engine.Unavailable, "the address of this server is unknown: "+
			"set the OIDC issuer parameter, or set api_addr in the server configuration")
	}
	return configured + "/v1/" + c.Here.Path + "identity/oidc", nil
}

func (a *API) issuer(ctx context.Context, c *call.Call, req *engine.Request) (string, error) {
	conf := new(config)
	if _, err := storage.GetJSON(ctx, req.Storage, configKey, conf); err != nil {
		return "", err
	}
	return a.baseURL(c, conf.Issuer)
}

// callerIdentity returns the caller's identity. The caller's entity must belong to the request's namespace.
func callerIdentity(c *call.Call) (*identity.Caller, error) {
	switch {
	case c.Identity == nil:
		return nil, engine.Invalidf("no entity associated with the request's token: " +
			"log in with an auth method (a root token has no entity)")
	case c.Home.Here != c.Here:
		return nil, engine.Invalidf("the token's entity belongs to another namespace: " +
			"send the request to the entity's namespace, or log in to the request's namespace")
	}
	return c.Identity, nil
}

// jsonResponse returns v as a JSON response without the usual envelope.
func jsonResponse(status int, v any) (*engine.Response, error) {
	body, err := json.Marshal(v)
	return &engine.Response{Raw: &engine.Raw{Status: status, ContentType: "application/json", Body: body}}, err
}

func okResponse(v any) (*engine.Response, error) { return jsonResponse(http.StatusOK, v) }

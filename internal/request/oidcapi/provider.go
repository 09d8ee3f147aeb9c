package oidcapi

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// provider is an OpenID provider, which signs users in to applications
// (https://developer.hashicorp.com/vault/docs/concepts/oidc-provider).
type provider struct {
	Issuer         string   `json:"issuer" help:"URL at which applications and browsers reach this server, such as https://vault.example.com:8200. Defaults to the active node's api_addr."`
	AllowedClients []string `json:"allowed_client_ids" help:"Client IDs of the applications that may use the provider. \"*\" allows all."`
	Scopes         []string `json:"scopes_supported" help:"Scopes that applications may request, in addition to openid."`

	// ID distinguishes the provider from a deleted one with the same name. ID is empty for the built-in provider and for
	// old records.
	ID string `json:"id,omitempty" param:"-"`
}

// scope is a set of claims that applications request by name.
type scope struct {
	Template    string `json:"template" help:"Claims of the scope, as a JSON object with template parameters. The JSON may be base64-encoded."`
	Description string `json:"description" help:"Description of the user data that the scope reveals."`
}

var (
	providers = collection[provider]{"oidc/provider/", "provider"}
	scopes    = collection[scope]{"oidc/scope/", "scope"}
)

const (
	defaultProvider = "default" // exists in every namespace, but is not written to storage until it is updated
	openid          = "openid"  // the scope that every provider has
)

func (a *API) providerRoutes() []engine.Route {
	providerFields := withNameField("Name of the provider.", param.Fields[provider]()...)
	scopeFields := withNameField("Name of the scope.", param.Fields[scope]()...)
	clientFilter := engine.Field{Name: "allowed_client_id", Help: "List only providers that this client may use."}

	return []engine.Route{
		{
			Path:    "oidc/provider",
			Help:    "List the providers.",
			Fields:  []engine.Field{clientFilter},
			Answers: engine.Answers{engine.List: engine.Named[provider]{}},
			List:    call.Handle(a.listProviders),
		},
		{
			Path:    "oidc/provider/{name}",
			Help:    "An OpenID provider, which signs users in to applications.",
			Fields:  providerFields,
			AnyNode: true,
			Answers: engine.Answers{
				engine.Read:   param.Answer[provider]{},
				engine.Update: engine.Maybe{Data: engine.Envelope{}},
				engine.Delete: engine.Nothing{},
			},
			Exists:           providerExists,
			VaultCreatesWith: engine.Create,
			Read:             call.Handle(a.readProvider),
			Write:            call.Handle(writeProvider),
			Delete:           deleteProvider,
		},
		{
			Path:    "oidc/provider/{name}/.well-known/openid-configuration",
			Help:    "OpenID discovery document of the provider.",
			Public:  true,
			Fields:  withNameField("Name of the provider."),
			Answers: engine.Answers{engine.Read: engine.Bare{Data: metadata{}}},
			Read:    call.Handle(a.discoverProvider),
		},
		{
			Path:    "oidc/provider/{name}/.well-known/keys",
			Help:    "The public keys that verify the provider's tokens.",
			Public:  true,
			Fields:  withNameField("Name of the provider."),
			Answers: engine.Answers{engine.Read: engine.Bare{Data: keySet{}}},
			Read:    a.providerKeys,
		},
		{
			Path:    "oidc/scope",
			Help:    "List the scopes.",
			AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    scopes.list,
		},
		{
			Path:    "oidc/scope/{name}",
			Help:    "A scope: a set of claims that applications request by name.",
			Fields:  scopeFields,
			AnyNode: true,
			Exists:  scopes.exists,
			Answers: engine.Answers{engine.Read: param.Answer[scope]{}, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Read:    scopes.read,
			Write:   writeScope,
			Delete:  deleteScope,
		},
	}
}

// loadProvider returns nil if the provider does not exist.
func loadProvider(ctx context.Context, v storage.View, name string) (*provider, error) {
	p, err := providers.load(ctx, v, name)
	if err != nil {
		return nil, err
	}
	if p == nil && name == defaultProvider {
		return &provider{AllowedClients: []string{"*"}}, nil
	}
	return p, nil
}

// providerExists is true for the default provider even before it is stored, so that create cannot change it.
func providerExists(ctx context.Context, req *engine.Request) (bool, error) {
	p, err := loadProvider(ctx, req.Storage, req.Data.String("name"))
	return p != nil, err
}

func requireProvider(ctx context.Context, req *engine.Request) (*provider, error) {
	p, err := loadProvider(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if p == nil {
		return nil, engine.Errorf(engine.NotFound, "there is no provider %q", req.Data.String("name"))
	}
	return p, nil
}

func (a *API) readProvider(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	p, err := loadProvider(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if p == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: a.showProvider(c, p, req.Data.String("name"))}, nil
}

// showProvider returns p's API fields. As in Vault, the "issuer" field holds the full issuer URL, as used in a token's iss claim.
func (a *API) showProvider(c *call.Call, p *provider, name string) map[string]any {
	info := param.Show(p)
	if issuer, err := a.providerIssuer(c, p, name); err == nil {
		info["issuer"] = issuer
	}
	return info
}

func writeProvider(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if err := checkName("provider", name); err != nil {
		return nil, err
	}

	p, err := loadProvider(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if p == nil {
		p = param.New[provider]()
		p.ID = rand.Text()
	}

	if err := param.Update(req.Data, p); err != nil {
		return nil, err
	}
	// A read returns the issuer with the provider's path appended. A caller may send that value back, so strip the path.
	p.Issuer, err = cleanIssuer(strings.TrimSuffix(p.Issuer, "/v1/"+c.Here.Path+"identity/oidc/provider/"+name))
	if err != nil {
		return nil, err
	}
	p.AllowedClients = sortedSet(p.AllowedClients)
	p.Scopes = slices.DeleteFunc(sortedSet(p.Scopes), func(s string) bool { return s == openid })

	var warnings []string
	scopeByClaim := map[string]string{}
	for _, name := range p.Scopes {
		s, err := scopes.require(ctx, req.Storage, name)
		if err != nil {
			return nil, err
		}
		template, err := oidc.ParseTemplate(s.Template)
		if err != nil {
			return nil, err
		}

		for _, claim := range template.ClaimNames() {
			if other, taken := scopeByClaim[claim]; taken && other != name {
				warnings = append(warnings, fmt.Sprintf("The scopes %s and %s both set the claim %q. "+
					"If an application requests both scopes, the scope that it lists last takes precedence.", other, name, claim))
			}
			scopeByClaim[claim] = name
		}
	}

	if err := providers.put(req.Storage, name, p); err != nil {
		return nil, err
	}
	if len(warnings) == 0 {
		return nil, nil
	}
	return &engine.Response{Warnings: warnings}, nil
}

func deleteProvider(_ context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if name == defaultProvider {
		return nil, engine.Invalidf("the provider %q is built in and cannot be deleted", name)
	}
	req.Storage.Delete(providers.prefix + name)
	return nil, nil
}

func (a *API) listProviders(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	names, err := req.Storage.List(ctx, providers.prefix, "", 0)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(names, defaultProvider) {
		names = append(names, defaultProvider)
		slices.Sort(names)
	}

	keys := []string{}
	infos := map[string]any{}
	for _, name := range names {
		p, err := loadProvider(ctx, req.Storage, name)
		if err != nil {
			return nil, err
		}
		if p == nil {
			continue
		}
		if client := req.Data.String("allowed_client_id"); client != "" && !p.allows(client) {
			continue
		}
		keys = append(keys, name)
		infos[name] = a.showProvider(c, p, name)
	}

	if len(keys) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{"keys": keys, "key_info": infos}}, nil
}

func (p *provider) allows(client string) bool {
	return slices.Contains(p.AllowedClients, "*") || slices.Contains(p.AllowedClients, client)
}

func (a *API) providerIssuer(c *call.Call, p *provider, name string) (string, error) {
	base, err := a.baseURL(c, p.Issuer)
	return base + "/provider/" + name, err
}

// metadata is a provider's discovery document (https://openid.net/specs/openid-connect-discovery-1_0.html#ProviderMetadata).
type metadata struct {
	Issuer         string   `json:"issuer"`
	KeysURI        string   `json:"jwks_uri"`
	Authorization  string   `json:"authorization_endpoint"`
	Token          string   `json:"token_endpoint"`
	UserInfo       string   `json:"userinfo_endpoint"`
	RequestObject  bool     `json:"request_parameter_supported"`
	RequestURI     bool     `json:"request_uri_parameter_supported"`
	Claims         bool     `json:"claims_parameter_supported"`
	IssParameter   bool     `json:"authorization_response_iss_parameter_supported"`
	Algorithms     []string `json:"id_token_signing_alg_values_supported"`
	Responses      []string `json:"response_types_supported"`
	ResponseModes  []string `json:"response_modes_supported"`
	Scopes         []string `json:"scopes_supported"`
	SubjectTypes   []string `json:"subject_types_supported"`
	Grants         []string `json:"grant_types_supported"`
	Authentication []string `json:"token_endpoint_auth_methods_supported"`
	Challenges     []string `json:"code_challenge_methods_supported"`
}

func (a *API) discoverProvider(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	p, err := requireProvider(ctx, req)
	if err != nil {
		return nil, err
	}
	name := req.Data.String("name")
	issuer, err := a.providerIssuer(c, p, name)
	if err != nil {
		return nil, err
	}

	origin, _, _ := strings.Cut(issuer, "/v1/"+c.Here.Path+"identity/oidc/provider/"+name)
	page := origin + "/ui/vault/identity/oidc/provider/" + name + "/authorize"
	if !c.Here.Root() {
		page += "?namespace=" + url.QueryEscape(strings.TrimSuffix(c.Here.Path, "/"))
	}

	return okResponse(metadata{
		Issuer:         issuer,
		KeysURI:        issuer + "/.well-known/keys",
		Authorization:  page,
		Token:          issuer + "/token",
		UserInfo:       issuer + "/userinfo",
		IssParameter:   true,
		Algorithms:     oidc.Algorithms(),
		Responses:      []string{"code"},
		ResponseModes:  []string{"query"},
		Scopes:         slices.Concat(p.Scopes, []string{openid}),
		SubjectTypes:   []string{"public"},
		Grants:         []string{"authorization_code"},
		Authentication: []string{"none", "client_secret_basic", "client_secret_post"},
		Challenges:     []string{"plain", "S256"},
	})
}

// providerKeys returns the public keys for all clients that may use the provider.
func (a *API) providerKeys(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	p, err := requireProvider(ctx, req)
	if err != nil {
		return nil, err
	}

	used := map[string]bool{}
	err = clients.forEach(ctx, req.Storage, func(_ string, c *client) error {
		used[c.Key] = used[c.Key] || p.allows(c.ID)
		return nil
	})
	if err != nil {
		return nil, err
	}

	keys, err := a.publishedKeys(ctx, req, func(name string) bool { return used[name] })
	if err != nil {
		return nil, err
	}
	return okResponse(keys)
}

func writeScope(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if name == openid {
		return nil, engine.Invalidf("the scope %q is part of every provider and cannot be changed", openid)
	}
	if err := checkName("scope", name); err != nil {
		return nil, err
	}

	s, err := scopes.load(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if s == nil {
		s = new(scope)
	}

	if err := param.Update(req.Data, s); err != nil {
		return nil, err
	}
	if _, err := oidc.ParseTemplate(s.Template); err != nil {
		return nil, err
	}
	s.Template = oidc.DecodeTemplate(s.Template)
	return nil, scopes.put(req.Storage, name, s)
}

func deleteScope(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if name == openid {
		return nil, engine.Invalidf("the scope %q is part of every provider and cannot be deleted", openid)
	}

	var usedBy []string
	err := providers.forEach(ctx, req.Storage, func(providerName string, p *provider) error {
		if slices.Contains(p.Scopes, name) {
			usedBy = append(usedBy, providerName)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(usedBy) > 0 {
		return nil, engine.Invalidf("the scope %q cannot be deleted: it is used by these providers: %s", name, strings.Join(usedBy, ", "))
	}

	req.Storage.Delete(scopes.prefix + name)
	return nil, nil
}

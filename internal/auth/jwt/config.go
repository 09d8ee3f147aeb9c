package jwt

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/usertext"
)

const configKey = "config"

// jwks is a place where keys are published.
type jwks struct {
	URL string `json:"jwks_url"`
	CA  string `json:"jwks_ca_pem,omitempty"` // PEM; "": the system's
}

// config says who signs tokens, as it is stored.
type config struct {
	DiscoveryURL string        `json:"oidc_discovery_url,omitempty" param:",trim" help:"URL of an OIDC provider, without the /.well-known/openid-configuration suffix."`
	DiscoveryCA  string        `json:"oidc_discovery_ca_pem,omitempty" help:"CA of the provider's TLS certificate, in PEM. The default is the system's CAs."`
	ClientID     string        `json:"oidc_client_id,omitempty" help:"Client ID that the provider gave you."`
	ClientSecret engine.Secret `json:"oidc_client_secret,omitempty" param:",writeonly" help:"Client secret that the provider gave you."`
	JWKS         []jwks        `json:"jwks,omitempty" param:"-"`  // of jwks_url, or of jwks_pairs
	Pairs        bool          `json:"pairs,omitempty" param:"-"` // they were given as jwks_pairs
	PublicKeys   []string      `json:"jwt_validation_pubkeys,omitempty" help:"The issuer's public keys, in PEM."`
	Issuer       string        `json:"bound_issuer,omitempty" help:"Required value of a token's iss claim."`
	Algorithms   []string      `json:"jwt_supported_algs,omitempty" help:"Allowed signature algorithms. By default, JWT roles allow all supported algorithms, and OIDC roles allow only RS256."`
	DefaultRole  string        `json:"default_role,omitempty" param:",lower" help:"Role for logins that do not name one."`

	Published          published          `json:"-"` // JWKS as the API has it
	Response           response           `json:"response,omitzero"`
	Fixed              fixed              `json:"-"`
	NoNamespaceInState bool               `json:"no_namespace_in_state,omitempty" param:"-"` // only read back
	keys               []crypto.PublicKey // of PublicKeys
}

// published are the parameters that say where keys are published: one place, or several.
type published struct {
	URL   string  `param:"jwks_url,trim" help:"URL of the issuer's public keys (JWKS)."`
	CA    string  `param:"jwks_ca_pem" help:"CA of the JWKS server, in PEM. The default is the system's CAs."`
	Pairs keySets `param:"jwks_pairs,any" help:"List of JWKS servers. Each entry is an object with the fields jwks_url and jwks_ca_pem."`
}

// response says how the provider answers.
type response struct {
	Mode  string   `json:"mode,omitempty" param:"oidc_response_mode" enum:",query,form_post" help:"How the provider returns its response: query (the default) or form_post."`
	Types []string `json:"types,omitempty" param:"oidc_response_types" help:"Response types: code (the default) or id_token. id_token requires the response mode form_post."`
}

func (r *response) check() error {
	switch {
	case r.Mode != "" && r.Mode != "query" && r.Mode != formPost:
		return engine.Invalidf("invalid response_mode: %q; it must be \"query\" or \"form_post\"", r.Mode)
	case slices.ContainsFunc(r.Types, func(t string) bool { return t != "code" && t != "id_token" }):
		return engine.Invalidf("invalid response_types %q: the supported types are \"code\" and \"id_token\"", r.Types)
	case slices.Contains(r.Types, "id_token") && r.Mode != formPost:
		return engine.Invalidf("must use 'form_post' response_mode if 'id_token' response_type is requested")
	}
	return nil
}

const formPost = "form_post"

// fixed are the parameters that have no effect here.
type fixed struct {
	ProviderConfig   noProvider `param:"provider_config,object" help:"Not supported: there is no provider-specific handling."`
	NamespaceInState bool       `param:"namespace_in_state" help:"Kept for compatibility."`
}

// configInfo names the configuration's answer in the OpenAPI document.
type configInfo config

func decodeConfig(b []byte) (*config, error) {
	c := &config{}
	if err := json.Unmarshal(b, c); err != nil {
		return nil, fmt.Errorf("jwt: decode config: %w", err)
	}
	c.Fixed.NamespaceInState = !c.NoNamespaceInState
	if c.Pairs {
		c.Published.Pairs = c.JWKS
	} else if len(c.JWKS) > 0 {
		c.Published.URL, c.Published.CA = c.JWKS[0].URL, c.JWKS[0].CA
	}
	var err error
	c.keys, err = parseKeys(c.PublicKeys)
	return c, err
}

// needConfig returns the configuration; none is an error.
func (m *Method) needConfig(ctx context.Context, req *engine.Request) (*config, error) {
	c, _, err := m.configs.Get(ctx, req.Storage, configKey, configKey, decodeConfig)
	if err == nil && c == nil {
		err = engine.Invalidf("could not load configuration: write %sconfig first", m.mount.Path)
	}
	return c, err
}

func (m *Method) readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, _, err := m.configs.Get(ctx, req.Storage, configKey, configKey, decodeConfig)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(c)}, nil
}

// writeConfig replaces the whole configuration, as Vault does, once the provider
// that it names has answered.
func (m *Method) writeConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := given(req.Data)
	if err != nil {
		return nil, err
	}
	if err := m.remote.check(ctx, c); err != nil {
		return nil, err
	}
	return nil, storage.PutJSON(req.Storage, configKey, c)
}

// given is the configuration that d gives.
func given(d engine.Data) (*config, error) {
	c, err := param.Decode[config](d)
	if err != nil {
		return nil, err
	}
	c.NoNamespaceInState = d.Has("namespace_in_state") && !c.Fixed.NamespaceInState
	if err := c.Response.check(); err != nil {
		return nil, err
	}
	if c.Published.CA != "" && c.Published.URL == "" {
		return nil, engine.Invalidf("jwks_ca_pem requires jwks_url: omit jwks_ca_pem, or move the CA into jwks_pairs")
	}
	if c.Published.URL != "" {
		c.JWKS = []jwks{{c.Published.URL, c.Published.CA}}
	}
	if len(c.Published.Pairs) > 0 {
		if c.JWKS != nil {
			return nil, engine.Invalidf("jwks_pairs cannot be used with jwks_url: set only one of them")
		}
		c.JWKS, c.Pairs = c.Published.Pairs, true
	}
	return c, c.validate()
}

// algorithms are the signatures that are taken, all by public keys: with a
// symmetric one, whoever knows a public key could sign.
func algorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{
		jose.RS256, jose.RS384, jose.RS512, jose.ES256, jose.ES384, jose.ES512, jose.PS256, jose.PS384, jose.PS512, jose.EdDSA,
	}
}

func (c *config) validate() error {
	ways := 0
	for _, given := range []bool{c.DiscoveryURL != "", len(c.JWKS) > 0, len(c.PublicKeys) > 0} {
		if given {
			ways++
		}
	}
	if ways != 1 {
		return engine.Invalidf("exactly one of 'oidc_discovery_url', 'jwks_url', 'jwks_pairs' or 'jwt_validation_pubkeys' must be set")
	}
	if c.DiscoveryURL != "" {
		if err := checkURL("oidc_discovery_url", c.DiscoveryURL, c.DiscoveryCA); err != nil {
			return err
		}
	}
	for _, j := range c.JWKS {
		if err := checkURL("jwks_url", j.URL, j.CA); err != nil {
			return err
		}
	}
	if c.ClientSecret != "" && c.ClientID == "" || c.ClientID != "" && c.DiscoveryURL == "" {
		return engine.Invalidf("'oidc_client_secret' requires 'oidc_client_id', and 'oidc_client_id' requires 'oidc_discovery_url'")
	}
	for _, a := range c.Algorithms {
		if !slices.Contains(algorithms(), jose.SignatureAlgorithm(a)) {
			return engine.Invalidf("unsupported signing algorithm: %q; it must be one of %v", a, algorithms())
		}
	}
	var err error
	if c.keys, err = parseKeys(c.PublicKeys); err != nil {
		return engine.Invalidf("jwt_validation_pubkeys: %v", err)
	}
	return nil
}

func checkURL(name, text, ca string) error {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" || u.User != nil || u.Fragment != "" {
		return engine.Invalidf("%s must be a URL such as \"https://login.example.com\", without a user or password", name)
	}
	if _, err := usertext.CertPool(ca, usertext.Servers); ca != "" && err != nil {
		return engine.Invalidf("invalid CA for %s: %v", name, err)
	}
	return nil
}

// parseKeys reads PEM public keys or certificates, one a text.
func parseKeys(texts []string) ([]crypto.PublicKey, error) {
	var keys []crypto.PublicKey
	for i, text := range texts {
		block, err := usertext.PublicKeyBlock(text)
		if err != nil {
			return nil, fmt.Errorf("entry %d is not a single PEM block: %w", i+1, err)
		}
		key, err := parseKey(block)
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", i+1, err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func parseKey(block *pem.Block) (crypto.PublicKey, error) {
	var key crypto.PublicKey
	var err error
	switch block.Type {
	case "CERTIFICATE":
		var c *x509.Certificate
		if c, err = x509.ParseCertificate(block.Bytes); err == nil {
			key = c.PublicKey
		}
	case "RSA PUBLIC KEY":
		key, err = x509.ParsePKCS1PublicKey(block.Bytes)
	case "PUBLIC KEY":
		key, err = x509.ParsePKIXPublicKey(block.Bytes)
	default:
		return nil, fmt.Errorf("expected a PEM public key, got %q", block.Type)
	}
	if err != nil {
		return nil, errors.New("the public key is malformed")
	}
	switch key.(type) {
	case *rsa.PublicKey, *ecdsa.PublicKey, ed25519.PublicKey:
		return key, nil
	}
	return nil, errors.New("the key must be an RSA, ECDSA or Ed25519 key")
}

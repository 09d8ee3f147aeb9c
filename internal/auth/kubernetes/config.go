package kubernetes

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	configKey     = "config"
	defaultIssuer = "kubernetes/serviceaccount"
)

// config is the method's configuration as it is stored.
type config struct {
	Host             string        `json:"kubernetes_host" param:",trim" help:"URL of the Kubernetes API server. If this server runs in a pod, the default is the API server of that pod's cluster."`
	CACert           string        `json:"kubernetes_ca_cert" help:"CA of the API server, in PEM. The default is the ca.crt of this server's pod or, if there is none, the system's CAs. For the pod's own API server, the pod's ca.crt is also trusted, unless disable_local_ca_jwt is set."`
	ReviewerJWT      engine.Secret `json:"token_reviewer_jwt" param:",trim,writeonly" help:"Token that this server uses to create TokenReviews. The default is the token of this server's pod. Without a pod token, the default is the JWT that the caller logs in with. If the token that you set has an expiry and belongs to the pod's service account, this server uses the pod's token instead."`
	PEMKeys          []string      `json:"pem_keys" help:"Public keys or certificates in PEM. One of them must have signed the caller's token. If empty, only the API server checks the signature."`
	Issuer           string        `json:"issuer" help:"Deprecated: the issuer that tokens must have if disable_iss_validation is false."`
	DisableIssuer    bool          `json:"disable_iss_validation" default:"true" help:"Deprecated: do not check the token's issuer. The API server already checks the issuer."`
	DisableLocal     bool          `json:"disable_local_ca_jwt" help:"Do not use the ca.crt and service account token of this server's pod."`
	AliasAnnotations bool          `json:"use_annotations_as_alias_metadata" help:"At each login, copy the service account's annotations vault.hashicorp.com/alias-metadata-KEY to the alias metadata. Logins fail unless the token that creates TokenReviews can also get service accounts."`
	// Local is shown where it is set: clients that compare what they wrote know nothing of it.
	Local bool `json:"local_token_verification,omitempty" param:",omitempty" help:"Verify tokens with the cluster's public keys, without a TokenReview. This avoids calls to a busy or distant API server, but a deleted service account can log in until its token expires."`

	ReviewerSet bool               `json:"-" param:"token_reviewer_jwt_set,readonly"` // whether there is a ReviewerJWT
	keys        []crypto.PublicKey // of PEMKeys

	prefersPodToken *storage.Memo[bool] // by the pod's token; saves parsing two tokens per login (BenchmarkLogin)
}

// configInfo names the configuration's answer in the OpenAPI document.
type configInfo config

func decodeConfig(b []byte) (*config, error) {
	c := &config{prefersPodToken: storage.NewMemo[bool](1)}
	if err := json.Unmarshal(b, c); err != nil {
		return nil, fmt.Errorf("kubernetes: decode config: %w", err)
	}
	c.ReviewerSet = c.ReviewerJWT != ""
	var err error
	c.keys, err = parseKeys(c.PEMKeys)
	return c, err
}

// loadConfig returns the configuration and the version it was stored at.
func (m *Method) loadConfig(ctx context.Context, req *engine.Request) (*config, uint64, error) {
	return m.configs.Get(ctx, req.Storage, configKey, configKey, decodeConfig)
}

func (m *Method) readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, _, err := m.loadConfig(ctx, req)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(c)}, nil
}

// writeConfig replaces the whole configuration, as Vault does.
func (m *Method) writeConfig(_ context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := param.Decode[config](req.Data)
	if err != nil {
		return nil, err
	}
	if c.Host == "" {
		c.Host = m.pod.Host()
	}
	if err := c.validate(); err != nil {
		return nil, err
	}
	if err := storage.PutJSON(req.Storage, configKey, c); err != nil {
		return nil, err
	}

	client := m.newClient(c, 0)
	own, _ := m.ownToken(client) // a login reports the error
	warnings := c.warnings(own)

	expectsPodToken := m.pod.Host() != "" && c.ReviewerJWT == "" && !c.DisableLocal
	if expectsPodToken && !client.getsPodToken {
		warnings = append(warnings, noPodTokenWarning)
	}
	return engine.Warn(warnings), nil
}

func (c *config) validate() error {
	if c.Host == "" {
		return engine.Invalidf("no host provided: give kubernetes_host, such as \"https://kubernetes.default.svc\"")
	}
	err := kube.CheckSettings(c.Host, c.CACert, string(c.ReviewerJWT), "token_reviewer_jwt")
	if err != nil {
		return engine.Invalidf("%v", err)
	}
	if c.keys, err = parseKeys(c.PEMKeys); err != nil {
		return engine.Invalidf("pem_keys: %v; give PEM public keys or certificates", err)
	}
	return nil
}

// warnings are about what is taken, but will hardly be wanted. own is the pod's token.
func (c *config) warnings(own engine.Secret) []string {
	var out []string
	if strings.HasPrefix(c.Host, "http://") {
		out = append(out, "kubernetes_host is not https: tokens cross the network in the clear.")
	}
	if c.ReviewerJWT != "" && !outlives(own, c.ReviewerJWT) {
		if cl, err := parseClaims(string(c.ReviewerJWT)); err == nil && cl.Expiry != nil {
			out = append(out, fmt.Sprintf("token_reviewer_jwt expires at %s, and logins will fail after that. Omit token_reviewer_jwt to use the token of this server's pod. Kubernetes renews that token.",
				cl.Expiry.Time().UTC().Format(time.RFC3339)))
		}
	}
	return out
}

func parseKeys(texts []string) ([]crypto.PublicKey, error) {
	var keys []crypto.PublicKey
	for i, text := range texts {
		block, err := usertext.PublicKeyBlock(text)
		if err != nil {
			return nil, fmt.Errorf("entry %d is not a single PEM block: %w", i+1, err)
		}
		switch block.Type {
		case "CERTIFICATE":
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("entry %d: %w", i+1, err)
			}
			keys = append(keys, cert.PublicKey)
		case "RSA PUBLIC KEY":
			key, err := x509.ParsePKCS1PublicKey(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("entry %d: %w", i+1, err)
			}
			keys = append(keys, key)
		case "PUBLIC KEY":
			key, err := x509.ParsePKIXPublicKey(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("entry %d: %w", i+1, err)
			}
			keys = append(keys, key)
		default:
			return nil, fmt.Errorf("entry %d is a %s", i+1, block.Type)
		}
	}
	return keys, nil
}

package login

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// ownToken is the response of auth/token/lookup-self.
type ownToken struct {
	ID               string            `json:"id"`
	Type             string            `json:"type"`
	DisplayName      string            `json:"display_name"`
	Path             string            `json:"path"`
	Meta             map[string]string `json:"meta"`
	Namespace        string            `json:"namespace_path"`
	Policies         []string          `json:"policies"`
	IdentityPolicies []string          `json:"identity_policies"`
	ExpireTime       time.Time         `json:"expire_time"`
	TTL              int               `json:"ttl"`

	OtherNamespaces map[string][]string `json:"external_namespace_policies"`
}

// user returns a name such as "ada (userpass)". Only a login's metadata counts, because a token's creator can choose any.
func (t ownToken) user() string {
	mount, _, isLogin := strings.Cut(strings.TrimPrefix(t.Path, "auth/"), "/login")
	if !isLogin || strings.HasPrefix(t.Path, "auth/token/") || t.Meta["username"] == "" {
		return t.DisplayName
	}
	return t.Meta["username"] + " (" + mount + ")"
}

// selfClient ignores VAULT_WRAP_TTL, because a wrapped lookup would hide that a token is a root token.
func selfClient(c *cli.Call) (*api.Client, error) {
	if c.Given("wrap-ttl") {
		return nil, cli.Usagef("This command has no response to wrap: leave out -wrap-ttl")
	}

	c.Options.WrapTTL = cli.TTL{}
	return c.Client()
}

func lookupOwnToken(ctx context.Context, client *api.Client) (ownToken, error) {
	var response struct{ Data ownToken }
	err := withRootFallback(client, func(client *api.Client) error {
		return cli.RequestJSON(ctx, client, http.MethodGet, "auth/token/lookup-self", nil, &response)
	})
	return response.Data, err
}

// withRootFallback repeats a refused request without the namespace. The server then uses the token's own, which may differ.
func withRootFallback(client *api.Client, send func(*api.Client) error) error {
	err := send(client)
	if client.Namespace() == "" || !cli.IsStatus(err, http.StatusForbidden, http.StatusNotFound) {
		return err
	}

	rootErr := send(client.WithNamespace(""))
	if cli.IsStatus(err, http.StatusForbidden) && cli.IsStatus(rootErr, http.StatusForbidden) {
		return err
	}
	return rootErr
}

// isTokenRejected distinguishes an unknown or expired token from one that lacks a permission.
func isTokenRejected(err error) bool {
	return cli.IsStatus(err, http.StatusForbidden) && cli.Explain(err).HasReason("invalid token")
}

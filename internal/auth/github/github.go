// Package github is the auth method for members of a GitHub organization. The caller sends a GitHub token, and GitHub reports
// its owner and their teams. The token goes only to the configured API. It is never logged, and is stored only encrypted.
//
// https://developer.hashicorp.com/vault/api-docs/auth/github
package github

import (
	"crypto/tls"
	"net/http"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

// maxInFlight limits concurrent logins and renewals that call GitHub, because anyone can start a login.
const maxInFlight = 32

// Method is one mounted GitHub auth method.
type Method struct {
	configs      *storage.Cache[*config]
	teams, users mappings
	accounts     *collection.Stored[account]
	client       *http.Client
	slots        chan struct{} // of capacity maxInFlight
	timeout      time.Duration // for all GitHub calls of one request
	lookupToken  engine.Secret // raises the rate limit for looking up an organization at api.github.com
}

// Factory creates the method for a mount.
func Factory(engine.Env) (engine.Engine, error) {
	return &Method{
		configs:     storage.NewCache[*config](1),
		teams:       newMappings("team"),
		users:       newMappings("user"),
		accounts:    collection.New(accountPrefix, "login", collection.FromJSON[account]("github account")),
		slots:       make(chan struct{}, maxInFlight),
		timeout:     30 * time.Second,
		lookupToken: engine.Secret(os.Getenv("VAULT_AUTH_CONFIG_GITHUB_TOKEN")),
		client: &http.Client{
			Transport: &http.Transport{
				DialContext:            egress.Dial,
				Proxy:                  http.ProxyFromEnvironment,
				TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
				IdleConnTimeout:        time.Minute,
				TLSHandshakeTimeout:    10 * time.Second,
				MaxResponseHeaderBytes: 64 << 10,
			},
			// On a redirect, net/http would send the token to another port or a subdomain.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// Close implements engine.Closer.
func (m *Method) Close() { m.client.CloseIdleConnections() }

// Routes implements engine.Engine.
func (m *Method) Routes() []engine.Route {
	routes := []engine.Route{
		{
			Path:    "config",
			Help:    "Configure the organization whose members may log in.",
			Fields:  param.Fields[config](),
			Answers: engine.Answers{engine.Read: param.Answer[configInfo]{}, engine.Update: engine.Nothing{}},
			Read:    m.readConfig,
			Write:   m.writeConfig,
		},
		{
			Path:    "login",
			Help:    "Log in with a GitHub token.",
			Public:  true,
			Answers: engine.Answers{engine.Update: engine.Envelope{}},
			Fields:  []engine.Field{{Name: "token", Help: "GitHub personal access token with the scope read:org."}},
			Write:   m.login,
		},
		{
			Path:    "accounts",
			Help:    "List the GitHub user names that have logged in.",
			Fields:  collection.ListFields(),
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    m.accounts.List,
		},
		{
			Path: "accounts/{login}",
			Help: "Read or delete the binding between a user name and a GitHub account. " +
				"Deleting the binding lets another account log in under that name.",
			Fields:  []engine.Field{{Name: "login", Type: engine.Name, Help: "GitHub user name."}},
			Answers: engine.Answers{engine.Read: param.Answer[account]{}, engine.Delete: engine.Nothing{}},
			Read:    m.accounts.Read,
			Delete:  m.accounts.Delete,
		},
	}
	routes = append(routes, m.teams.routes("Slug of the team")...)
	return append(routes, m.users.routes("GitHub user name")...)
}

// Recoveries implements engine.Recoverer.
func (m *Method) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{
		"map/teams": {}, "map/teams/{key}": engine.RecoverEntry(m.teams.prefix(), "key"),
		"map/users": {}, "map/users/{key}": engine.RecoverEntry(m.users.prefix(), "key"),
	}
}

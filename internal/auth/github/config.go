package github

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	configKey = "config"
	publicAPI = "https://api.github.com/"
)

type config struct {
	Organization   string     `json:"organization" param:",trim" help:"Name of the organization whose members may log in. A new name also changes organization_id, unless you send that too."`
	OrganizationID int64      `json:"organization_id" help:"ID of the organization. Logins are checked against this ID. If omitted, the ID is looked up from the organization's name."`
	BaseURL        string     `json:"base_url" param:",trim" help:"URL of GitHub's API, such as https://github.example.com/api/v3/. Leave it empty to use github.com."`
	Token          auth.Token `json:"token" old:"ttl,max_ttl"`
}

// configInfo names the configuration's response in the OpenAPI document.
type configInfo config

// apiURL always ends with a slash.
func (c *config) apiURL() string { return cmp.Or(c.BaseURL, publicAPI) }

// loadConfig returns nil if there is no configuration. Callers must not modify the result.
func (m *Method) loadConfig(ctx context.Context, req *engine.Request) (*config, error) {
	c, _, err := m.configs.Get(ctx, req.Storage, configKey, configKey, collection.FromJSON[config]("github config"))
	return c, err
}

func (m *Method) requireConfig(ctx context.Context, req *engine.Request) (*config, error) {
	c, err := m.loadConfig(ctx, req)
	if err != nil {
		return c, err
	}
	if c == nil {
		return nil, engine.Invalidf("the GitHub auth method is not configured: set organization at %sconfig", req.Mount.Path)
	}
	return c, nil
}

func (m *Method) readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := m.loadConfig(ctx, req)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: param.Show(c)}, nil
}

// writeConfig keeps the parameters that the request omits.
func (m *Method) writeConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	old, err := m.loadConfig(ctx, req)
	if err != nil {
		return nil, err
	}
	old = cmp.Or(old, &config{})

	c := *old
	c.OrganizationID = 0 // so that resolveOrganization sees only an ID from this request
	if err := param.Update(req.Data, &c); err != nil {
		return nil, err
	}
	if err := c.normalize(); err != nil {
		return nil, err
	}

	c.OrganizationID, err = m.resolveOrganization(ctx, req, &c, old)
	if err != nil {
		return nil, err
	}

	if err := ensureProofKey(ctx, req); err != nil {
		return nil, err
	}
	return engine.Warn(c.warnings(req.Mount, old)), storage.PutJSON(req.Storage, configKey, &c)
}

// normalize validates and normalizes the configuration.
func (c *config) normalize() error {
	switch {
	case c.Organization == "":
		return engine.Invalidf("organization is a required parameter: give the name of the GitHub organization whose members may log in")
	case !validLogin(c.Organization):
		return engine.Invalidf("organization must be the name in the organization's URL, such as \"acme\" for github.com/acme")
	case c.OrganizationID < 0:
		return engine.Invalidf("organization_id cannot be negative: omit it, and the server looks it up")
	}

	if c.BaseURL != "" {
		if !validBaseURL(c.BaseURL) {
			return engine.Invalidf("base_url must be the URL of GitHub's API, " +
				"such as \"https://github.example.com/api/v3/\", without credentials or a query")
		}
		c.BaseURL = strings.TrimSuffix(c.BaseURL, "/") + "/"
	}
	return c.Token.Complete()
}

func validBaseURL(rawURL string) bool {
	u, err := url.Parse(rawURL)
	if err != nil {
		return false
	}

	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	return isHTTP && u.Hostname() != "" && u.User == nil && !strings.ContainsAny(rawURL, "?#")
}

func (c *config) warnings(mount engine.Mount, old *config) []string {
	warnings := c.Token.Warnings(mount, old.Token)

	// A private server cannot confirm a rename.
	if c.OrganizationID == old.OrganizationID && !strings.EqualFold(c.Organization, old.Organization) {
		warnings = append(warnings, "You changed the organization parameter but not organization_id, "+
			"so logins are still checked against the same organization as before. "+
			"If you meant to switch to a different organization, set organization_id to its ID. A renamed organization keeps its ID.")
	}

	if u, err := url.Parse(c.BaseURL); err == nil && u.Scheme == "http" && u.Hostname() != "127.0.0.1" && u.Hostname() != "localhost" {
		warnings = append(warnings, "base_url is not https: GitHub tokens cross the network unencrypted.")
	}
	return warnings
}

// resolveOrganization returns the ID to store. c holds the request's ID, or 0.
//
// An unchanged name is never looked up again: after a rename, anyone can register it. A changed name or server never inherits the old ID.
func (m *Method) resolveOrganization(ctx context.Context, req *engine.Request, c, old *config) (int64, error) {
	requestedID := c.OrganizationID
	if strings.EqualFold(c.Organization, old.Organization) && c.apiURL() == old.apiURL() {
		return cmp.Or(requestedID, old.OrganizationID), nil
	}
	if requestedID != 0 && requestedID != old.OrganizationID {
		return requestedID, nil
	}

	// A client that writes back what it read sends the old ID with the new name. That is correct only after a rename.
	currentID, err := engine.Once(req, "organization "+c.apiURL()+c.Organization, func() (int64, error) {
		return m.lookUpOrganization(ctx, c)
	})
	switch {
	case errors.Is(err, errUnauthorized) && requestedID != 0: // a private server allows no anonymous lookup
		return requestedID, nil
	case errors.Is(err, errUnauthorized), errors.Is(err, errForbidden):
		return 0, engine.Invalidf("this server cannot find the organization %q on GitHub: "+
			"check the name and base_url, or set organization_id", c.Organization)
	case err != nil:
		return 0, err
	}

	if requestedID != 0 && requestedID != currentID {
		return 0, engine.Invalidf("organization_id %d belongs to the previously configured organization, but %q has the ID %d: "+
			"set organization_id to the new ID, or omit organization_id", requestedID, c.Organization, currentID)
	}
	return currentID, nil
}

func (m *Method) lookUpOrganization(ctx context.Context, c *config) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	api := &apiClient{http: m.client, base: c.apiURL()}
	if api.base == publicAPI { // whoever may write base_url must not be able to collect the server's token
		api.token = m.lookupToken
	}
	org, err := api.fetchOwner(ctx, "orgs/"+url.PathEscape(c.Organization))
	return org.ID, err
}

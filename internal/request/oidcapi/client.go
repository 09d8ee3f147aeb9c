package oidcapi

import (
	"context"
	"crypto/rand"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/oidc"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// client is an application whose users sign in through this server.
type client struct {
	Key            string   `json:"key" default:"default" help:"Key that signs the ID tokens. It cannot be changed later."`
	Redirects      []string `json:"redirect_uris" help:"URIs that users may be redirected to after they sign in."`
	Assignments    []string `json:"assignments" help:"Assignments that define who may use the client. The built-in assignment allow_all includes everyone."`
	Type           string   `json:"client_type" default:"confidential" enum:"confidential,public" help:"Use public for an application that cannot keep a secret, and confidential otherwise. It cannot be changed later."`
	IDTokenTTL     int64    `json:"id_token_ttl" param:",seconds" default:"24h" help:"Lifetime of ID tokens." answer:"Seconds."`
	AccessTokenTTL int64    `json:"access_token_ttl" param:",seconds" default:"24h" help:"Lifetime of access tokens." answer:"Seconds."`
	ID             string   `json:"client_id" param:",readonly"`
	Secret         string   `json:"client_secret,omitempty" param:",readonly,omitempty"`
}

// listedClient is a client as it appears in a list response, without the client secret.
type listedClient struct {
	Key            string   `json:"key"`
	Redirects      []string `json:"redirect_uris"`
	Assignments    []string `json:"assignments"`
	Type           string   `json:"client_type"`
	IDTokenTTL     int64    `json:"id_token_ttl"`
	AccessTokenTTL int64    `json:"access_token_ttl"`
	ID             string   `json:"client_id"`
}

// assignment lists the entities and groups that may use a client.
type assignment struct {
	Entities []string `json:"entity_ids" help:"IDs of the assigned entities."`
	Groups   []string `json:"group_ids" help:"IDs of the assigned groups."`
}

var (
	clients     = collection[client]{"oidc/client/", "client"}
	assignments = collection[assignment]{"oidc/assignment/", "assignment"}
)

const (
	clientIDPrefix = "oidc/client-id/" // maps a client ID to the client's name
	allowAll       = "allow_all"       // built-in assignment that includes everyone; not stored
	public         = "public"
	confidential   = "confidential"
	maxRedirects   = 100
)

func (a *API) clientRoutes() []engine.Route {
	responses := func(read any) engine.Answers {
		return engine.Answers{engine.Read: read, engine.Update: engine.Nothing{}, engine.Delete: engine.Nothing{}}
	}

	return []engine.Route{
		{
			Path:    "oidc/client",
			Help:    "List the clients.",
			AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Named[listedClient]{}},
			List:    listClients,
		},
		{
			Path:    "oidc/client/{name}",
			Help:    "A client: an application whose users sign in through this server.",
			Fields:  withNameField("Name of the client.", param.Fields[client]()...),
			AnyNode: true,
			Exists:  clients.exists,
			Answers: responses(param.Answer[client]{}),
			Read:    clients.read,
			Write:   a.writeClient,
			Delete:  deleteClient,
		},
		{
			Path:    "oidc/assignment",
			Help:    "List the assignments.",
			AnyNode: true,
			Answers: engine.Answers{engine.List: engine.Keys{}},
			List:    listAssignments,
		},
		{
			Path:    "oidc/assignment/{name}",
			Help:    "An assignment, which lists the entities and groups that may use a client.",
			Fields:  withNameField("Name of the assignment.", param.Fields[assignment]()...),
			AnyNode: true,
			Exists:  assignments.exists,
			Answers: responses(param.Answer[assignment]{}),
			Read:    readAssignment,
			Write:   writeAssignment,
			Delete:  deleteAssignment,
		},
	}
}

func (a *API) writeClient(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if err := checkName("client", name); err != nil {
		return nil, err
	}
	old, err := clients.load(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}

	c := param.New[client]()
	if old != nil {
		*c = *old
	}
	if err := param.Update(req.Data, c); err != nil {
		return nil, err
	}
	c.Redirects = sortedSet(c.Redirects)
	c.Assignments = sortedSet(c.Assignments)

	if old != nil {
		if c.Key != old.Key || c.Type != old.Type {
			return nil, engine.Invalidf("key and client_type cannot be changed after creation: create a new client")
		}
	}
	if err := a.checkClient(ctx, req, c); err != nil {
		return nil, err
	}

	if old == nil {
		c.ID = rand.Text() + rand.Text()[:6]
		if c.Type == confidential {
			c.Secret = "hvo_secret_" + rand.Text() + rand.Text()
		}
		req.Storage.Put(clientIDPrefix+c.ID, []byte(name))
	}
	return nil, clients.put(req.Storage, name, c)
}

func (a *API) checkClient(ctx context.Context, req *engine.Request, c *client) error {
	switch {
	case c.Type != confidential && c.Type != public:
		return engine.Invalidf("client_type must be confidential or public")
	case len(c.Redirects) > maxRedirects:
		return engine.Invalidf("a client can have at most %d redirect_uris", maxRedirects)
	case c.AccessTokenTTL <= 0 || c.IDTokenTTL <= 0:
		return engine.Invalidf("access_token_ttl and id_token_ttl must be at least one second")
	}

	for _, uri := range c.Redirects {
		if err := checkRedirect(uri); err != nil {
			return err
		}
	}
	for _, name := range c.Assignments {
		if name == allowAll {
			continue
		}
		if _, err := assignments.require(ctx, req.Storage, name); err != nil {
			return err
		}
	}

	k, err := a.ensureKey(ctx, req, c.Key)
	if err != nil {
		return err
	}
	return checkTokenTTL("id_token_ttl", c.IDTokenTTL, k)
}

// checkRedirect rejects malformed redirect URIs, and URIs that a browser would execute or open as local content.
func checkRedirect(uri string) error {
	u, err := url.Parse(uri)
	if err != nil || !isWellFormedRedirect(uri, u) {
		return engine.Invalidf("redirect_uris: %q must be an absolute URI without a fragment", uri)
	}
	if slices.Contains([]string{"javascript", "data", "vbscript", "file", "blob", "about", "filesystem", "view-source"}, u.Scheme) {
		return engine.Invalidf("redirect_uris: the scheme %q is not allowed", u.Scheme)
	}
	return nil
}

// isWellFormedRedirect checks the syntax of uri, whose parsed form is u.
func isWellFormedRedirect(uri string, u *url.URL) bool {
	if u.Scheme == "" || len(uri) > 2048 || strings.Contains(uri, "#") {
		return false
	}
	if strings.ContainsFunc(uri, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) {
		return false
	}
	if u.Scheme == "https" || u.Scheme == "http" {
		return u.Host != "" && u.User == nil
	}
	return true
}

// allowsRedirect reports whether users may be redirected to uri. The URI must match a registered URI exactly, except that the port
// of a loopback address may differ (RFC 8252, 7.3).
func (c *client) allowsRedirect(uri string) bool {
	if slices.Contains(c.Redirects, uri) {
		return true
	}
	if len(uri) > maxParamSize {
		return false
	}

	requested, isLoopback := stripLoopbackPort(uri)
	if !isLoopback {
		return false
	}
	return slices.ContainsFunc(c.Redirects, func(registered string) bool {
		stripped, ok := stripLoopbackPort(registered)
		return ok && stripped == requested
	})
}

// stripLoopbackPort reports false unless uri is an http URL on localhost or a loopback address.
func stripLoopbackPort(uri string) (string, bool) {
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "http" || u.User != nil {
		return "", false
	}

	ip, err := netip.ParseAddr(u.Hostname())
	isLoopbackIP := err == nil && ip.IsLoopback()
	if u.Hostname() != "localhost" && !isLoopbackIP {
		return "", false
	}

	base := "http://" + u.Hostname()
	if ip.Is6() {
		base = "http://[" + u.Hostname() + "]"
	}
	path, ok := strings.CutPrefix(uri, base)
	if port := u.Port(); port != "" {
		path, ok = strings.CutPrefix(uri, base+":"+port)
	}
	return base + path, ok
}

func deleteClient(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	c, err := clients.load(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, nil
	}

	req.Storage.Delete(clientIDPrefix + c.ID)
	req.Storage.Delete(clients.prefix + name)
	return nil, nil
}

func listClients(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	names := []string{}
	infos := map[string]listedClient{}
	err := clients.forEach(ctx, req.Storage, func(name string, c *client) error {
		names = append(names, name)
		infos[name] = listedClient{c.Key, nonNil(c.Redirects), nonNil(c.Assignments), c.Type, c.IDTokenTTL, c.AccessTokenTTL, c.ID}
		return nil
	})
	if err != nil {
		return nil, err
	}

	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Named[listedClient]{Keys: names, Info: infos}}, nil
}

// nonNil returns a copy of list that never encodes as null in JSON.
func nonNil(list []string) []string { return append([]string{}, list...) }

// clientByID returns nil if the client does not exist.
func clientByID(ctx context.Context, v storage.View, id string) (*client, error) {
	if !call.ValidName(id) {
		return nil, nil
	}

	name, err := v.Get(ctx, clientIDPrefix+id)
	if err != nil {
		return nil, err
	}
	if !name.Exists() {
		return nil, nil
	}
	return clients.load(ctx, v, string(name.Value))
}

func (c *client) isAssigned(ctx context.Context, v storage.View, caller *identity.Caller) (bool, error) {
	for _, name := range c.Assignments {
		if name == allowAll {
			return true, nil
		}
		a, err := assignments.load(ctx, v, name)
		if err != nil {
			return false, err
		}
		if a != nil && a.includes(caller) {
			return true, nil
		}
	}
	return false, nil
}

// includes reports whether the assignment lists the caller's entity or one of its groups.
func (a *assignment) includes(caller *identity.Caller) bool {
	if slices.Contains(a.Entities, caller.Entity.ID) {
		return true
	}
	return slices.ContainsFunc(caller.Groups, func(g *identity.Group) bool { return slices.Contains(a.Groups, g.ID) })
}

func listAssignments(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	names, err := req.Storage.List(ctx, assignments.prefix, "", 0)
	names = append(names, allowAll)
	slices.Sort(names)
	return listResponse(names, err)
}

func readAssignment(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if req.Data.String("name") == allowAll {
		return &engine.Response{Data: param.Show(&assignment{[]string{"*"}, []string{"*"}})}, nil
	}
	return assignments.read(ctx, req)
}

func writeAssignment(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if name == allowAll {
		return nil, engine.Invalidf("the assignment %q is built in and cannot be changed", name)
	}
	if err := checkName("assignment", name); err != nil {
		return nil, err
	}

	a, err := assignments.load(ctx, req.Storage, name)
	if err != nil {
		return nil, err
	}
	if a == nil {
		a = new(assignment)
	}

	if err := param.Update(req.Data, a); err != nil {
		return nil, err
	}
	a.Entities = sortedSet(a.Entities)
	a.Groups = sortedSet(a.Groups)
	return nil, assignments.put(req.Storage, name, a)
}

func deleteAssignment(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	if name == allowAll {
		return nil, engine.Invalidf("the assignment %q is built in and cannot be deleted", name)
	}

	var usedBy []string
	err := clients.forEach(ctx, req.Storage, func(clientName string, c *client) error {
		if slices.Contains(c.Assignments, name) {
			usedBy = append(usedBy, clientName)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(usedBy) > 0 {
		return nil, engine.Invalidf("the assignment %q cannot be deleted: it is used by these clients: %s",
			name, strings.Join(usedBy, ", "))
	}

	req.Storage.Delete(assignments.prefix + name)
	return nil, nil
}

func (c *client) canUseKey(k *oidc.Key) bool { return k != nil && k.Allows(c.ID) }

package database

import (
	"cmp"
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const rolePrefix = "role/"

// role is the stored record of a role: what users are made for it. Durations are in
// seconds; 0 means the mount's own.
type role struct {
	name string

	Connection string   `json:"connection"`
	Creation   []string `json:"creation"`
	Revocation []string `json:"revocation,omitempty"`
	Rollback   []string `json:"rollback,omitempty"`
	Renewal    []string `json:"renewal,omitempty"`
	DefaultTTL int64    `json:"default_ttl,omitempty"`
	MaxTTL     int64    `json:"max_ttl,omitempty"`
	credentialConfig
}

func (b *backend) roleRoutes() []engine.Route {
	named := name("Name of the role.")
	fields := append([]engine.Field{named,
		{Name: "db_name", Help: "Name of the connection that is used to create this role's users."},
		{Name: "creation_statements", Type: engine.Any, Help: "Statements that create a user. They can use {{name}}, {{password}} and {{expiration}}."},
		{Name: "revocation_statements", Type: engine.Any, Help: "Statements that delete a user. They can use {{name}}. By default, the user's privileges are revoked and the user is dropped."},
		{Name: "rollback_statements", Type: engine.Any, Help: "Statements that clean up after a failed creation. They can use {{name}}."},
		{Name: "renew_statements", Type: engine.Any, Help: "Statements that extend a user's lifetime. They can use {{name}} and {{expiration}}."},
		{Name: "default_ttl", Type: engine.Duration, Help: "Initial lifetime of a user. 0 uses the mount's default."},
		{Name: "max_ttl", Type: engine.Duration, Help: "Maximum lifetime of a user, including renewals. 0 uses the mount's maximum."},
	}, credentialFields()...)
	return []engine.Route{
		{Path: "roles", Help: "List the roles.", Fields: listFields(), Answers: lists(), List: list(rolePrefix)},
		{Path: "roles/{name}", Help: "A role, which defines how database users are created.", Fields: fields, Answers: one(Role{}), Exists: exists(rolePrefix), Read: readRole, Write: writeRole, Delete: deleteRole},
		{Path: "creds/{name}", Help: "Create a database user that exists until its lease expires.", Fields: []engine.Field{named}, Answers: engine.Answers{engine.Read: Credentials{}}, Read: b.creds},
	}
}

// Recoveries implements engine.Recoverer. A static role can only be read: its stored password may no longer be the database's.
func (*backend) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"roles": {}, "roles/{name}": engine.RecoverEntry(rolePrefix, "name"), "static-roles": {}, "static-roles/{name}": {}}
}

func credentialFields() []engine.Field {
	return []engine.Field{{Name: "credential_type", Help: "Type of credential. The only supported type is \"password\"."}, {Name: "credential_config", Type: engine.StringMap, Help: "Credential settings. The only key is password_policy, which overrides the connection's policy."}}
}

// credentialConfig is the credential_config of a role or a static role.
type credentialConfig struct {
	PasswordPolicy string `json:"password_policy,omitempty"`
}

// takeCredential stores the request's credential_config. It refuses credentials other than passwords.
func (c *credentialConfig) takeCredential(d engine.Data) error {
	if t := cmp.Or(d.String("credential_type"), "password"); t != "password" {
		return engine.Invalidf("credential_type %q is not supported: use password", t)
	}
	config := d.Map("credential_config")
	for key := range config {
		if key != "password_policy" {
			return engine.Invalidf("credential_config: remove %q; only password_policy is supported", key)
		}
	}
	if d.Has("credential_config") {
		c.PasswordPolicy = config["password_policy"]
	}
	return nil
}

func loadRole(ctx context.Context, v storage.View, name string) (*role, error) {
	r := &role{name: name}
	if found, err := storage.GetJSON(ctx, v, rolePrefix+name, r); err != nil || !found {
		return nil, err
	}
	return r, nil
}

func readRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := loadRole(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: Role{r.Connection, texts(r.Creation), texts(r.Revocation), texts(r.Rollback), texts(r.Renewal), r.DefaultTTL, r.MaxTTL, "password", r.credentialConfig}}, nil
}

func writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	d := req.Data
	r, err := loadRole(ctx, req.Storage, d.String("name"))
	if err != nil {
		return nil, err
	}
	if r == nil {
		r = &role{name: d.String("name")}
	}
	if err := r.takeCredential(d); err != nil {
		return nil, err
	}
	if d.Has("db_name") {
		r.Connection = d.String("db_name")
	}
	c, err := loadConnection(ctx, req.Storage, r.Connection)
	if err != nil {
		return nil, err
	}
	for name, list := range map[string]*[]string{"creation_statements": &r.Creation, "revocation_statements": &r.Revocation, "rollback_statements": &r.Rollback, "renew_statements": &r.Renewal} {
		if *list, err = c.statements(d, name, *list); err != nil {
			return nil, err
		}
	}
	for name, seconds := range map[string]*int64{"default_ttl": &r.DefaultTTL, "max_ttl": &r.MaxTTL} {
		if d.Has(name) {
			*seconds = int64(d.Duration(name).Seconds())
		}
	}
	warnings := r.accountWarnings(c)
	usesRules := c != nil && c.params() == redisParams{}
	if usesRules {
		if warnings, err = readRedisRole(r, d); err != nil {
			return nil, err
		}
	}
	switch {
	case r.Connection == "":
		return nil, engine.Invalidf("db_name is missing: specify the name of a database connection")
	case len(r.Creation) == 0 && !usesRules && (c == nil || c.External == nil):
		return nil, engine.Invalidf("creation_statements is required: provide the statements that create a user, such as CREATE USER '{{name}}' IDENTIFIED BY '{{password}}' for MySQL, or CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' for PostgreSQL")
	case r.MaxTTL > 0 && r.DefaultTTL > r.MaxTTL:
		return nil, engine.Invalidf("default_ttl cannot be greater than max_ttl")
	}
	if err := saveFormerAccounts(ctx, req, r.name); err != nil {
		return nil, err
	}
	return warn(warnings), storage.PutJSON(req.Storage, rolePrefix+r.name, r)
}

func deleteRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if err := saveFormerAccounts(ctx, req, req.Data.String("name")); err != nil {
		return nil, err
	}
	req.Storage.Delete(rolePrefix + req.Data.String("name"))
	return nil, nil
}

// lives are how long a user lives at first, and at most.
func (r *role) lives(m engine.Mount) (ttl, limit time.Duration) {
	ttl, limit = m.DefaultTTL, m.MaxTTL
	if r.MaxTTL > 0 {
		limit = min(limit, time.Duration(r.MaxTTL)*time.Second)
	}
	if r.DefaultTTL > 0 {
		ttl = time.Duration(r.DefaultTTL) * time.Second
	}
	return min(ttl, limit), limit
}

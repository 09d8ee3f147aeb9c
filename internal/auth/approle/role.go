package approle

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/param"
)

const (
	roleFolder   = "role/"    // + name: the role
	roleIDFolder = "role-id/" // + hash of a role id: the role's name
	// maxName bounds names, role ids and secret ids of the caller's choice, in bytes.
	maxName = 512
)

// role says who may log in and what they get, as it is stored.
type role struct {
	UID             string     `json:"uid" param:"-"` // another with each creation, so that no secret id outlives its role
	RoleID          string     `json:"role_id" param:",writeonly" help:"The role ID. The default is a random UUID."`
	BindSecretID    bool       `json:"bind_secret_id" default:"true" help:"Require a secret ID to log in."`
	SecretIDCIDRs   []string   `json:"secret_id_bound_cidrs" old:"bound_cidr_list" help:"Networks from which clients may log in, in CIDR notation. An empty list allows all networks."`
	SecretIDNumUses int64      `json:"secret_id_num_uses" help:"Number of logins that one secret ID allows. 0 is unlimited."`
	SecretIDTTL     int64      `json:"secret_id_ttl" param:",seconds" help:"Lifetime of a secret ID. With 0, secret IDs never expire." answer:"Lifetime in seconds. 0 means that secret IDs never expire."`
	LocalSecretIDs  bool       `json:"local_secret_ids" help:"Kept for compatibility. It has no effect, because there is no replication. It can be set only when the role is created."`
	Token           auth.Token `json:"token" old:"policies,period"`
	// OldKey is that of the hashes by which the server that the role was imported from knew its secret ids.
	OldKey engine.Secret `json:"old_key,omitempty" param:"-"`
}

// roleInfo names a role's answer in the OpenAPI document.
type roleInfo role

func nameField() engine.Field {
	return engine.Field{Name: "role_name", Type: engine.Name, Help: "Name of the role."}
}

// needRole returns the role in the path, which must not be changed; that there is none is an error.
func needRole(ctx context.Context, req *engine.Request, roles *collection.Stored[role]) (*role, error) {
	name := req.Data.String("role_name")
	r, err := roles.Load(ctx, req, name)
	if err == nil && r == nil {
		err = engine.Invalidf("role %q does not exist", name)
	}
	return r, err
}

// writeRole makes a role, or changes what the caller gives of one.
func (m *Method) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("role_name")
	if len(name) > maxName {
		return nil, engine.Invalidf("the role's name is longer than %d bytes", maxName)
	}
	old, err := m.roles.Load(ctx, req, name)
	if err != nil {
		return nil, err
	}
	r := param.New[role]()
	r.UID, r.RoleID = uuid.NewV4().String(), uuid.NewV4().String()
	if old != nil {
		*r = *old
	}
	if err := r.update(req.Data); err != nil {
		return nil, err
	}
	if old != nil && old.LocalSecretIDs != r.LocalSecretIDs {
		return nil, engine.Invalidf("local_secret_ids can only be modified during role creation")
	}
	return m.saveRole(ctx, req, old, r)
}

// changeRole saves what edit makes of the role in the path.
func (m *Method) changeRole(ctx context.Context, req *engine.Request, edit func(*role) error) (*engine.Response, error) {
	old, err := needRole(ctx, req, m.roles)
	if err != nil {
		return nil, err
	}
	r := *old
	if err := edit(&r); err != nil {
		return nil, err
	}
	return m.saveRole(ctx, req, old, &r)
}

// saveRole writes the role in the path, and what leads to it from its id; old is nil for a new one. It answers what the mount will
// not let the role have.
func (m *Method) saveRole(ctx context.Context, req *engine.Request, old, r *role) (*engine.Response, error) {
	name := req.Data.String("role_name")
	if old == nil || old.RoleID != r.RoleID {
		key, err := m.key.make(ctx, req)
		if err != nil {
			return nil, err
		}
		if old != nil {
			unindexRoleID(req, key, old.RoleID)
		}
		if err := m.indexRoleID(ctx, req, key, name, r.RoleID); err != nil {
			return nil, err
		}
	}
	var before auth.Token
	if old != nil {
		before = old.Token
	}
	warnings := r.Token.Warnings(m.mount, before)
	if limit := int64(m.mount.MaxTTL / time.Second); limit > 0 && r.SecretIDTTL > limit {
		warnings = append(warnings, fmt.Sprintf("secret_id_ttl exceeds the mount's maximum of %v, so secret IDs expire after that maximum.", m.mount.MaxTTL))
	}
	return engine.Warn(warnings), m.roles.Put(req, name, r)
}

// update takes over what the caller gave, and checks the whole.
func (r *role) update(d engine.Data) error {
	if err := param.Update(d, r); err != nil {
		return err
	}
	if err := r.Token.Complete(); err != nil {
		return err
	}
	return r.validate()
}

func (r *role) validate() error {
	switch {
	case r.RoleID == "" || len(r.RoleID) > maxName:
		return engine.Invalidf("role_id must be 1 to %d bytes long", maxName)
	case r.SecretIDNumUses < 0:
		return engine.Invalidf("secret_id_num_uses cannot be negative; 0 sets no limit")
	case !r.BindSecretID && len(r.SecretIDCIDRs) == 0 && len(r.Token.BoundCIDRs) == 0:
		return engine.Invalidf("with these settings, anyone who knows the role ID could log in: set bind_secret_id=true, or set secret_id_bound_cidrs or token_bound_cidrs")
	}
	return auth.CheckCIDRs("secret_id_bound_cidrs", r.SecretIDCIDRs)
}

// deleteRole ends a role and, with its UID, all its secret ids at once; what they
// occupy is deleted by Expire.
func (m *Method) deleteRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("role_name")
	r, err := m.roles.Load(ctx, req, name)
	if err != nil || r == nil {
		return nil, err
	}
	key, err := m.key.make(ctx, req)
	if err != nil {
		return nil, err
	}
	req.Storage.Delete(roleFolder + name)
	unindexRoleID(req, key, r.RoleID)
	req.Due.Add(time.Now().Unix(), dueRole+r.UID)
	return nil, nil
}

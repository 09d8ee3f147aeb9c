// Package ldap is the secrets engine that rotates the passwords of existing LDAP entries and of its own bind account.
// It stores each password before it sets it, so a crash cannot lose one (ADR 27).
// docs/format/engines.md specifies its records.
//
// https://developer.hashicorp.com/vault/api-docs/secret/ldap
package ldap

import (
	"context"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/param"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

const (
	// attemptTimeout bounds one rotation's directory calls. It must fit in a worker's one-minute limit.
	attemptTimeout = 40 * time.Second

	// rootWork names the queue item and the lock of the bind account's rotation. Writes of the configuration take that lock too.
	// A static role's item and lock are named like its storage key.
	rootWork = "root"
	// bindLock serializes binds, so that a wrong password fails once instead of once per role.
	// It is taken after any other lock.
	bindLock = "bind"
)

type backend struct {
	logger hclog.Logger
	locks  rotation.Locks
}

// Factory creates the engine of an ldap or openldap mount.
func Factory(env engine.Env) (engine.Engine, error) { return &backend{logger: env.Logger}, nil }

// Routes implements engine.Engine.
func (b *backend) Routes() []engine.Route {
	name := engine.Field{Name: "name", Type: engine.Name, Help: "Name of the static role. It may contain slashes."}
	noContent := engine.Answers{engine.Update: engine.Nothing{}}

	return append([]engine.Route{
		{
			Path:     "config",
			Help:     "Configure the LDAP connection, and the bind account that the engine uses to change passwords.",
			Fields:   param.Fields[config](),
			External: true,
			Answers: engine.Answers{
				engine.Read:   param.Answer[engineConfig]{},
				engine.Update: engine.Nothing{},
				engine.Delete: engine.Nothing{},
			},
			Exists: configExists,
			Read:   readConfig,
			Write:  b.writeConfig,
			Delete: b.deleteConfig,
		},
		{
			Path:     "rotate-root",
			Help:     "Rotate the password of binddn. The new password cannot be read.",
			Answers:  noContent,
			External: true,
			Write:    b.rotateRoot,
		},
		{Path: "static-role", Help: "List the static roles.", Answers: engine.Answers{engine.List: engine.Keys{}}, List: listRoles},
		{
			Path:     "static-role/{name...}",
			Help:     "A static role, which stores and rotates the password of one LDAP entry.",
			External: true,
			Fields: []engine.Field{
				name,
				{
					Name: "username",
					Help: "Login name of the LDAP entry. If dn is not set, the engine finds the entry by this name. " +
						"The name cannot be changed.",
				},
				{Name: "dn", Help: "DN of the entry. It takes precedence over username, and cannot be changed."},
				{Name: "rotation_period", Type: engine.Duration, Help: "Time between rotations. The minimum is 5 seconds."},
				{
					Name: "skip_import_rotation",
					Type: engine.Bool,
					Help: "Leave the entry's password unchanged until the first rotation. Until then, the password cannot be read. " +
						"This parameter applies only when the role is created.",
				},
			},
			Answers: engine.Answers{
				engine.Read:   StaticRole{},
				engine.List:   engine.Keys{},
				engine.Update: engine.Nothing{},
				engine.Delete: engine.Nothing{},
			},
			Exists: roleExists,
			Read:   readRole,
			List:   listRoles,
			Write:  b.writeRole,
			Delete: b.deleteRole,
		},
		{
			Path:    "static-cred/{name...}",
			Help:    "Read the current and previous passwords of a static role.",
			Fields:  []engine.Field{name},
			Answers: engine.Answers{engine.Read: StaticCredentials{}},
			Read:    readCredentials,
		},
		{
			Path:     "rotate-role/{name...}",
			Help:     "Rotate the password of a static role now.",
			Fields:   []engine.Field{name},
			Answers:  noContent,
			External: true,
			Write:    b.rotateRole,
		},
	}, unsupportedRoutes()...)
}

// unsupportedRoutes refuses Vault's dynamic roles and its library of service accounts.
func unsupportedRoutes() []engine.Route {
	route := func(path, feature string) engine.Route {
		refuse := func(context.Context, *engine.Request) (*engine.Response, error) {
			return nil, engine.Invalidf("%s are not supported by the ldap engine: "+
				"create the entry in the directory, and manage its password with static-role/NAME", feature)
		}

		never := engine.Never{}
		return engine.Route{
			Path:     path + "/{name...}",
			Help:     "Not supported: " + feature + ".",
			Fields:   []engine.Field{{Name: "name", Help: "Any name."}},
			FreeForm: true,
			Answers:  engine.Answers{engine.Read: never, engine.List: never, engine.Update: never, engine.Delete: never},
			Read:     refuse,
			List:     refuse,
			Write:    refuse,
			Delete:   refuse,
		}
	}
	return []engine.Route{route("role", "dynamic roles"), route("creds", "dynamic roles"), route("library", "service account libraries")}
}

// Work runs a rotation that is due or was interrupted, or checks its password. Implements engine.Worker.
func (b *backend) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	id, isWatch := strings.CutPrefix(id, rotation.WatchPrefix)
	release, err := b.locks.Take(ctx, id)
	if err != nil {
		return err
	}
	defer release()

	if isWatch {
		return b.repairPassword(ctx, committer, id)
	}
	if name, ok := strings.CutPrefix(id, rolePrefix); ok {
		return b.rotateIfDue(ctx, committer, name)
	}
	if id == rootWork {
		return b.resumeRoot(ctx, committer)
	}
	return nil
}

// isRotationFailure reports whether err comes from the directory or the configuration, and not from storage.
func isRotationFailure(err error) bool {
	kind := engine.KindOf(err)
	return kind == engine.Upstream || kind == engine.Invalid
}

// errNotStored reports a changed password whose confirmation could not be committed.
func errNotStored(cause error) error {
	return &engine.Error{
		Kind: engine.Unavailable,
		Text: "the password was changed in the directory, but the server could not record that the rotation is complete: " +
			"the active node will finish the rotation automatically",
		Err: cause,
	}
}

package database

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// newUserTimeout is longer than operation, because a timeout loses the new user's name.
const newUserTimeout = 55 * time.Second

// pluginUser is a user that a plugin creates. The plugin chooses the name, so the lease is first stored without it.
type pluginUser struct {
	backend    *backend
	connection *connection
	role       *role
	record     lent
}

// pluginCreds calls the plugin only in Lease.Act, which runs once. The handler itself may be retried.
func (b *backend) pluginCreds(ctx context.Context, req *engine.Request, c *connection, r *role) (*engine.Response, error) {
	if types, ok := c.External.Config["supported_credential_types"].([]any); ok && !slices.Contains(types, any("password")) {
		return nil, engine.Invalidf("the plugin %q does not support passwords, and this server supports no other credential_type", c.Plugin)
	}

	secret, err := c.password(ctx, req, r.PasswordPolicy)
	if err != nil {
		return nil, err
	}

	record := lent{Connection: c.name, Role: r.name, Revocation: r.Revocation, Maker: b.id, Until: time.Now().Add(newUserTimeout).Unix()}
	u := &pluginUser{backend: b, connection: c, role: r, record: record}
	creds := &Credentials{Password: secret}
	displayName := req.Caller.DisplayName

	lease := &engine.Lease{Renewable: true, Completes: true, Undo: u.deleteUnrecorded}
	lease.TTL, lease.MaxTTL = r.lives(req.Mount)
	lease.Act = func(ctx context.Context) (err error) {
		values := dbms.Values{Password: dbms.Secret(secret), Expiration: time.Now().Add(lease.TTL + grace)}
		if err := u.create(ctx, displayName, values); err != nil {
			return engine.NothingDone{Err: err} // without a name, there is nothing that a revocation could delete
		}
		creds.Username = u.record.Name
		lease.Revoke, err = json.Marshal(u.record)
		return err
	}

	lease.Revoke, err = json.Marshal(u.record)
	return &engine.Response{Data: creds, Lease: lease}, err
}

// create calls NewUser once, and waits for the name even if the client disconnects.
func (u *pluginUser) create(ctx context.Context, displayName string, v dbms.Values) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), newUserTimeout)
	defer cancel()

	notCreated := fmt.Sprintf("no user was created for the role %q", u.role.name)
	srv, _, err := u.backend.server(ctx, u.connection)
	if err != nil {
		return upstream(notCreated, err)
	}

	u.record.Name, err = srv.(*pluginServer).newUser(ctx, u.role, displayName, v)
	if err == nil {
		return nil
	}
	if doubtful(err) {
		u.record.logPossibleOrphan(u.backend, "display_name", displayName, "error", err)
		return upstream(fmt.Sprintf("failed to create a user for the role %q; "+
			"the database may now have a user without a lease", u.role.name), err)
	}
	return upstream(notCreated, err)
}

// deleteUnrecorded deletes the user if its name could not be stored in the lease.
func (u *pluginUser) deleteUnrecorded(ctx context.Context) {
	if err := u.drop(ctx); err != nil {
		u.backend.logger.Error("cannot delete a database user that was left without a lease: delete the user in the database",
			"connection", u.record.Connection, "role", u.record.Role, "username", u.record.Name, "error", err)
	}
}

func (u *pluginUser) drop(ctx context.Context) error {
	srv, _, err := u.backend.server(ctx, u.connection)
	if err != nil {
		return err
	}
	_, err = srv.Drop(ctx, u.role.Revocation, u.record.Name)
	return err
}

// logPossibleOrphan reports that a plugin may have created the user of l, whose name the server never stored.
func (l lent) logPossibleOrphan(b *backend, details ...any) {
	requested := time.Unix(l.Until, 0).Add(-newUserTimeout).UTC().Format(time.RFC3339)
	b.logger.Error("a plugin may have created a database user that has no lease: find that user in the database and delete it. "+
		"The 'role' and 'requested' fields show the user's role and approximate creation time",
		append([]any{"connection", l.Connection, "role", l.Role, "requested", requested}, details...)...)
}

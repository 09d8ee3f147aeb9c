package database

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
	"github.com/strongroom/strongroom/internal/engine/password"
)

// grace is how much longer than its lease the database lets a user log in: the
// lease begins a moment after its end was put into the statements.
const grace = 5 * time.Second

// policy is what passwords are made by where a connection names no policy; it is
// Vault's default.
const policy = `length = 20
rule "charset" { charset = "abcdefghijklmnopqrstuvwxyz" min-chars = 1 }
rule "charset" { charset = "ABCDEFGHIJKLMNOPQRSTUVWXYZ" min-chars = 1 }
rule "charset" { charset = "0123456789" min-chars = 1 }
rule "charset" { charset = "-" min-chars = 1 }`

// lent is what a lease keeps of a user, to end it (engine.Lease.Revoke).
type lent struct {
	Connection string   `json:"connection"`
	Role       string   `json:"role"`
	Name       string   `json:"name"`                 // of the user; "": a plugin has not returned it
	Revocation []string `json:"revocation,omitempty"` // the role's, for when it is gone
	// Maker is the backend that makes the user, which does not begin after Until (Unix).
	Maker string `json:"maker,omitempty"`
	Until int64  `json:"until,omitempty"`
	// Accounts are the user's accounts in MySQL.
	Accounts *mysql.Accounts `json:"accounts,omitempty"`
}

// password generates a password by rolePolicy, or else by the policy of c.
func (c *connection) password(ctx context.Context, req *engine.Request, rolePolicy string) (string, error) {
	if name := cmp.Or(rolePolicy, c.PasswordPolicy); name != "" {
		return req.Passwords.Generate(ctx, name)
	}
	p, err := password.Parse(policy)
	if err != nil {
		return "", err
	}
	return p.Generate()
}

// creds lends a user of the database. It is named, and its lease durable, before it
// is made.
func (b *backend) creds(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := loadRole(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, engine.Invalidf("unknown role: %s", req.Data.String("name"))
	}
	c, err := needConnection(ctx, req.Storage, r.Connection)
	if err != nil {
		return nil, err
	}
	if !c.allows(r.name) {
		return nil, c.notAllowed(r.name)
	}
	if c.External != nil {
		return b.pluginCreds(ctx, req, c, r)
	}
	user, err := c.username(b.kinds[c.Plugin], req.Caller.DisplayName, r.name)
	if err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	if _, isRedis := c.params().(redisParams); isRedis && c.Template != "" {
		if err := checkRandomNamesFor(c, req.Caller.DisplayName, r.name); err != nil {
			return nil, err
		}
	}
	secret, err := c.password(ctx, req, r.PasswordPolicy)
	if err != nil {
		return nil, err
	}
	if err := b.probeSaving(ctx, req, c); err != nil {
		return nil, upstream(fmt.Sprintf("no user was created for the role %q", r.name), err)
	}
	ttl, limit := r.lives(req.Mount)
	until := time.Now().Add(operation).Round(0) // by the clock that all nodes share, which goes on while one is frozen
	revoke, err := json.Marshal(lent{c.name, r.name, user, r.Revocation, b.id, until.Unix(), r.leaseAccounts(c, b.kinds[c.Plugin], req.Caller.DisplayName, user)})
	if err != nil {
		return nil, err
	}
	values := dbms.Values{Name: user, Password: dbms.Secret(secret), Expiration: time.Now().Add(ttl + grace)}
	return &engine.Response{
		Data:  Credentials{user, secret},
		Lease: &engine.Lease{TTL: ttl, MaxTTL: limit, Renewable: true, Revoke: revoke, Act: func(ctx context.Context) error { return b.make(ctx, until, c, r, values) }},
	}, nil
}

// make creates a user before the deadline until. If that fails, its lease is revoked, which drops whatever was created.
func (b *backend) make(ctx context.Context, until time.Time, c *connection, r *role, v dbms.Values) error {
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	what := fmt.Sprintf("no user was created for the role %q", r.name)
	srv, _, err := b.server(ctx, c)
	if err != nil {
		return engine.NothingDone{Err: upstream(what, err)}
	}
	err = withAccounts(srv, r.accounts(c)).(creator).Create(ctx, r.Creation, v)
	if f, ok := errors.AsType[*dbms.Failure](err); ok && (f.Taken || f.NotStarted) {
		return engine.NothingDone{Err: upstream(what, err)} // neither a rollback nor a revocation may drop somebody else's user
	}
	if err != nil && len(r.Rollback) > 0 {
		if rerr := srv.Run(ctx, r.Rollback, dbms.Values{Name: v.Name}); rerr != nil {
			b.logger.Warn("rollback_statements failed", "role", r.name, "error", rerr)
		}
	}
	return upstream(what, err)
}

// Revoke implements engine.Revoker.
func (b *backend) Revoke(ctx context.Context, req *engine.Request, revoke []byte) error {
	var l lent
	if err := json.Unmarshal(revoke, &l); err != nil {
		return fmt.Errorf("database: decode lease data: %w", err)
	}
	if l.Name == "" {
		if l.Maker != b.id { // otherwise pluginUser has deleted the user, or logged its name
			l.logPossibleOrphan(b)
		}
		return nil
	}
	c, err := needConnection(ctx, req.Storage, l.Connection)
	if err != nil {
		return err
	}
	if err := l.inferAccounts(ctx, req.Storage, c); err != nil {
		return err
	}
	statements := l.Revocation
	if r, err := loadRole(ctx, req.Storage, l.Role); err != nil {
		return err
	} else if r != nil {
		statements = r.Revocation // as they are now: they may have been mended
	}
	ctx, cancel := context.WithTimeout(ctx, operation)
	defer cancel()
	found := false
	srv, _, err := b.server(ctx, c)
	if err == nil {
		srv = withAccounts(srv, l.Accounts)
		found, err = engine.Once(req, "drop", func() (bool, error) { return srv.Drop(ctx, statements, l.Name) }) // a plugin may fail for a user that is gone
	}
	if err == nil && !found && b.mayBegin(l) {
		return engine.Errorf(engine.Unavailable, "the user %q does not exist, but another node may still be creating it: revoking the lease is postponed for up to a minute", l.Name)
	}
	if err == nil && !found && isMySQL(c) { // not an error: an earlier attempt or an operator may have dropped it
		b.logger.Warn("revoked a lease without finding its user; if the account was renamed, drop it yourself", "role", l.Role, "user", l.Name)
	}
	if err == nil && maySave(srv) {
		return requireSaving(ctx, req, c)
	}
	if err == nil && c.Redis.SaveOptional {
		b.logger.Warn("deleted a user, but may not run ACL SAVE; if someone else has saved the user, a restart of the database restores it", "connection", c.name, "username", l.Name)
	}
	return upstream(fmt.Sprintf("the user %q was not deleted", l.Name), err)
}

// mayBegin says whether the user of l may yet be made. What this backend began is
// over before a lease ends; another's node may have been frozen, or not know yet that
// it leads no more. Clocks of nodes may differ by as much as operation.
func (b *backend) mayBegin(l lent) bool {
	return l.Maker != b.id && time.Now().Before(time.Unix(l.Until, 0).Add(operation))
}

// RenewLease has the database let the user log in for longer. Implements
// engine.LeaseRenewer.
func (b *backend) RenewLease(ctx context.Context, req *engine.Request, lease engine.Lease) (engine.Lease, error) {
	var l lent
	if err := json.Unmarshal(lease.Revoke, &l); err != nil {
		return lease, fmt.Errorf("database: decode lease data: %w", err)
	}
	if l.Name == "" {
		return lease, engine.Invalidf("the lease has no user, because its creation was interrupted: request new credentials")
	}
	r, err := loadRole(ctx, req.Storage, l.Role)
	if err != nil {
		return lease, err
	}
	if r == nil {
		return lease, engine.Invalidf("the role %q was deleted, so its leases cannot be renewed: request new credentials", l.Role)
	}
	c, err := needConnection(ctx, req.Storage, l.Connection)
	if err != nil {
		return lease, err
	}
	statements := r.Renewal
	if k, known := b.kinds[c.Plugin]; known && c.External == nil && len(statements) == 0 {
		if k.renewal == "" {
			return lease, nil // the user has no expiry in the database
		}
		statements = []string{k.renewal}
	}
	ctx, cancel := context.WithTimeout(ctx, operation)
	defer cancel()
	srv, _, err := b.server(ctx, c)
	if err == nil {
		once := engine.Once[bool]
		if c.External != nil {
			once = engine.Act[bool]
		}
		_, err = once(req, "renew", func() (bool, error) {
			return true, srv.Run(ctx, statements, dbms.Values{Name: l.Name, Expiration: time.Now().Add(lease.TTL + grace)})
		})
	}
	return lease, upstream("the user's expiration was not extended", err)
}

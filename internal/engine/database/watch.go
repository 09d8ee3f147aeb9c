package database

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// mayApplyLate reports whether a timed-out password change can apply after a later one. In PostgreSQL and MySQL it cannot,
// because the retry waits for its lock. Fencing in Redis depends on optional permissions.
func mayApplyLate(c *connection) bool { return c.External != nil || isRedis(c) }

// repairPassword repairs the password of the rotation id if a delayed change has overwritten it. The rotation's lock is held.
func (b *backend) repairPassword(ctx context.Context, committer engine.Committer, id string) error {
	if name, ok := strings.CutPrefix(id, rootWork); ok {
		return b.checkRoot(ctx, committer, name)
	}
	return b.checkStatic(ctx, committer, strings.TrimPrefix(id, staticWork))
}

// login tests a password. A connection_url with fixed credentials counts as a refusal.
func (b *backend) login(ctx context.Context, c *connection, user, password string) rotation.Login {
	k := b.kindOf(c)
	if k.open == nil {
		return rotation.Unknown
	}

	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()

	switch err := k.login(ctx, c, user, password); {
	case err == nil:
		return rotation.Accepted
	case errors.Is(err, errFixedLogin):
		return rotation.Refused
	case !refused(err):
		return rotation.Unknown
	}

	if c.External != nil { // a plugin reports an outage like a wrong password
		if err := k.login(ctx, c, c.Username, c.Password); err != nil {
			return rotation.Unknown
		}
	}
	return rotation.Refused
}

// checkStatic queues a rotation if the password of a static role is refused.
func (b *backend) checkStatic(ctx context.Context, committer engine.Committer, name string) error {
	var s *static
	var c *connection
	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		s, err = loadStatic(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if s != nil {
			c, err = loadConnection(ctx, req.Storage, s.Connection)
		}
		return err
	})
	if err != nil {
		return err
	}
	if s == nil || !s.Watch.Due() {
		return nil
	}

	login := rotation.Unknown
	if c != nil && !s.inDoubt() {
		login = b.login(ctx, c, s.Username, s.Password)
	}
	if login == rotation.Refused {
		b.logger.Warn("the database refuses a static role's password, which a delayed change may have overwritten; rotating it again",
			"role", name)
	}

	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		stored, err := loadStatic(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if stored == nil || !stored.Watch.Due() {
			return nil
		}

		stored.Watch.Record(req.Work, staticWork+name, login)
		if login == rotation.Refused {
			stored.Planned = time.Now().Unix()
			return stored.save(req, stored.Planned)
		}
		return stored.save(req, stored.Next)
	})
}

// watchRoot starts watching the passwords of a root rotation that took several attempts.
func watchRoot(req *engine.Request, c *connection, last rotation.Attempt) {
	wasRetried := !last.Manual || last.Queued != 0
	if mayApplyLate(c) && wasRetried {
		c.Watch.Extend(c.Root.Earlier...)
		c.Watch.Extend(c.Root.Pending)
		c.Watch.Schedule(req.Work, rootWork+c.name)
	}
}

// checkRoot adopts a delayed password that has replaced the connection's, and queues a rotation back to the newer one.
// That keeps both stored until Redis has saved one.
func (b *backend) checkRoot(ctx context.Context, committer engine.Committer, name string) error {
	c, err := currentConnection(ctx, committer, name)
	if err != nil {
		return err
	}
	if c == nil || !c.Watch.Due() {
		return nil
	}

	working, login := b.findWorkingRootPassword(ctx, c)
	if working != "" {
		b.logger.Warn("a delayed change has overwritten a connection's password; rotating it again", "connection", name)
	}

	return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		stored, err := loadConnection(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if stored == nil {
			return nil
		}

		if working != "" && stored.sameLogin(c) {
			if stored.Root.Pending == "" {
				stored.Root.Pending = stored.Password
			}
			stored.Password = working
			stored.Watch.Schedule(req.Work, rootWork+name)
			return stored.later(req, time.Now())
		}

		stored.Watch.Record(req.Work, rootWork+name, login)
		if login == rotation.Refused { // more logins would only lock the account
			stored.Watch = rotation.Watch{}
		}
		return stored.save(req.Storage)
	})
}

// findWorkingRootPassword returns the result of a login with the connection's password,
// and the delayed password that works instead, if any.
func (b *backend) findWorkingRootPassword(ctx context.Context, c *connection) (working string, _ rotation.Login) {
	others := c.Watch.Others(c.Password)
	k := b.kindOf(c)
	if len(others) == 0 || k.open == nil {
		return "", rotation.Accepted
	}

	ctx, cancel := context.WithTimeout(ctx, operation)
	defer cancel()

	err := k.login(ctx, c, c.Username, c.Password)
	if err == nil {
		return "", rotation.Accepted
	}
	if !refused(err) {
		return "", rotation.Unknown
	}

	if c.Root.Pending != "" { // a rotation in flight may explain the refusal
		if err := k.login(ctx, c, c.Username, c.Root.Pending); !refused(err) {
			return "", rotation.Unknown
		}
	}

	for _, password := range others {
		err := k.login(ctx, c, c.Username, password)
		if err == nil {
			return password, rotation.Refused
		}
		if !refused(err) {
			return "", rotation.Unknown
		}
	}

	isLastCheck := c.Watch.Next >= c.Watch.Until
	if c.External != nil && !isLastCheck { // a plugin reports an outage like a wrong password
		return "", rotation.Unknown
	}
	return "", rotation.Refused
}

package database

import (
	"context"
	"fmt"
	"math/bits"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/database/dbms"
	"github.com/strongroom/strongroom/engine/rotation"
)

// What stands in the queue of the mount: static/<static role>, root/<connection>.
const (
	staticWork = "static/"
	rootWork   = "root/"
)

// Work goes on with a rotation that is due, or that a crash or a dead database
// interrupted. It deals with failures itself, but for those of the store. Implements
// engine.Worker.
func (b *backend) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	release, err := b.locks.Take(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	if name, ok := strings.CutPrefix(id, rootWork); ok {
		return b.resumeRoot(ctx, committer, name)
	}
	name, ok := strings.CutPrefix(id, staticWork)
	if !ok {
		return nil
	}
	due, retry := false, false
	err = committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		due = false
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil || s == nil || s.Next > time.Now().Unix() {
			return err // it stands in the queue for another time, or not at all
		}
		if s.late(time.Now()) {
			b.logger.Warn("a password was not rotated within its rotation_window; it will be rotated at the next scheduled time", "role", name)
			s.Tries, s.Planned = 0, s.Schedule.next(time.Now())
			return s.save(req, s.Planned)
		}
		due, retry = true, s.Tries > 0
		return s.start(ctx, req)
	})
	if engine.KindOf(err) == engine.Invalid { // no connection, no password policy, or not allowed: an operator must correct it
		if !retry {
			b.logger.Warn("a static role's password cannot be rotated until this error is fixed", "role", name, "error", err)
		}
		return failed(ctx, committer, name, "", false)
	}
	if err != nil || !due {
		return err
	}
	if err := b.rotate(ctx, committer, name, true); err != nil {
		b.logger.Warn("failed to rotate a password; will retry", "role", name, "error", err)
	}
	return nil
}

// late says whether the time in which the password may be changed is over. What may
// have been changed already must be seen to whenever that is.
func (s *static) late(now time.Time) bool {
	return s.Schedule.Window > 0 && s.Doubt == 0 && now.Unix() > s.Planned+s.Schedule.Window
}

// start begins a rotation, or continues the one in flight. A role that its connection
// does not allow gets no new password, because nobody could read it.
func (s *static) start(ctx context.Context, req *engine.Request) error {
	if s.Pending == "" {
		c, err := needConnection(ctx, req.Storage, s.Connection)
		if err != nil {
			return err
		}
		if !c.allows(s.name) {
			return c.notAllowed(s.name)
		}
	}
	return s.intend(ctx, req)
}

// intend makes the password that is to be set, unless one is being set, and stores it.
// From now on whoever comes after a crash finds it in the queue at once; meanwhile its
// lock keeps this node's own worker away.
func (s *static) intend(ctx context.Context, req *engine.Request) error {
	if s.Pending == "" {
		c, err := needConnection(ctx, req.Storage, s.Connection)
		if err != nil {
			return err
		}
		if s.Pending, err = c.password(ctx, req, s.PasswordPolicy); err != nil {
			return err
		}
	}
	s.Doubt++ // until the end of the attempt that follows is known
	return s.save(req, time.Now().Unix())
}

// rotate sets the pending password of a static role, and stores the result. It is idempotent. The caller holds the role's lock.
func (b *backend) rotate(ctx context.Context, committer engine.Committer, name string, background bool) error {
	var s *static
	var c *connection
	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		if s, err = loadStatic(ctx, req.Storage, name); err != nil || s == nil {
			return err
		}
		c, err = needConnection(ctx, req.Storage, s.Connection)
		return err
	})
	if err != nil || s == nil || s.Pending == "" {
		return err
	}
	statements := s.Rotation
	if len(statements) == 0 && c.External == nil {
		statements = []string{b.kinds[c.Plugin].rotation}
	}
	acting, cancel := context.WithTimeout(ctx, operation)
	defer cancel()
	srv, _, err := b.server(acting, c)
	connected := err == nil
	if connected {
		err = srv.Run(acting, statements, dbms.Values{Name: s.Username, Password: dbms.Secret(s.Pending)})
	}
	mayBeRefusal := connected && err != nil && (!doubtful(err) || c.External != nil)
	// Failed logins can lock the application out, and every error of a plugin is in doubt. So retries check ever less often.
	checkLogin := s.Doubt > 1 && (!background || c.External == nil || bits.OnesCount(uint(s.Doubt)) == 1)
	if mayBeRefusal && checkLogin && kindOf(b, c).works(acting, srv, c, s.Username, s.Pending) {
		err = nil // an earlier attempt has set it, and the database does not take the same one twice
	}
	if err != nil {
		if ferr := failed(ctx, committer, name, s.Pending, connected && doubtful(err)); ferr != nil {
			b.logger.Warn("failed to record a failed password rotation", "role", name, "error", ferr)
		}
		return upstream(fmt.Sprintf("the password of the static role %q could not be changed", name), err)
	}
	return settled(committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		now, err := loadStatic(ctx, req.Storage, name)
		if err != nil || now == nil {
			return err
		}
		if now.Pending != s.Pending { // another was faster
			if now.Password == s.Pending {
				return nil
			}
			return now.intend(ctx, req) // and has set later ones, which this one has replaced: on to yet another
		}
		now.Password, now.Pending, now.Doubt, now.Tries, now.Rotated = now.Pending, "", 0, 0, time.Now().UnixMilli()
		now.Planned = now.Schedule.next(time.Now())
		req.Emit(rotated(name))
		return now.save(req, now.Planned)
	}))
}

// rotated is the event of a static role that has a new password. Its path is the same whatever
// caused the rotation, so that one policy rule covers manual and scheduled ones.
func rotated(name string) engine.Event {
	creds := "static-creds/" + name
	return engine.Event{
		Type: "database/rotate", Path: "rotate-role/" + name, DataPath: creds, Subject: creds,
		Modified: true, Metadata: map[string]string{"name": name},
	}
}

// works reports whether user can log in to the database of c with that password. It is false for a connection
// without a URL: with Redis, a login does not show that the password is saved.
func (k kind) works(ctx context.Context, srv server, c *connection, user, password string) bool {
	if p, ok := srv.(*pluginServer); ok {
		return p.accepts(ctx, user, password)
	}
	if !strings.Contains(c.URL, "{{username}}") || !strings.Contains(c.URL, "{{password}}") {
		return false
	}
	settings := c.settings(password)
	settings.Username = user
	settings.Certificate, settings.Key = "", "" // these are the connection's own
	srv, err := k.open(settings)
	if err != nil {
		return false
	}
	defer srv.Close()
	return srv.Run(ctx, nil, dbms.Values{}) == nil
}

// settled is err of storing what was done: the intent is stored, and what it
// intended done again by whoever is active, so it is no reason to ask another node.
func settled(err error) error {
	if err == nil {
		return nil
	}
	return engine.Errorf(engine.Unavailable, "the password was changed but is not stored yet; the active node will store it automatically")
}

// failed notes that the password pending could not be set ("": that there is none to
// set), and when to try again. doubt: it may have been set.
func failed(ctx context.Context, committer engine.Committer, name, pending string, doubt bool) error {
	return committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil || s == nil || s.Pending != pending {
			return err
		}
		if s.Tries++; pending != "" && !doubt {
			s.Doubt--
		}
		return s.save(req, time.Now().Add(rotation.Backoff(s.Tries)).Unix())
	})
}

// rotateRole changes the password of a static role now.
func (b *backend) rotateRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	release, err := b.locks.Take(ctx, staticWork+name)
	if err != nil {
		return nil, err
	}
	defer release()
	var c *connection
	err = req.Committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if s == nil {
			return engine.Invalidf("no static role found for role name %q", name)
		}
		if c, err = loadConnection(ctx, req.Storage, s.Connection); err != nil {
			return err
		}
		return s.start(ctx, req)
	})
	if err == nil {
		err = b.rotate(ctx, req.Committer, name, false)
	}
	if err != nil {
		return nil, err
	}
	return warnOfOtherAccounts(ctx, b, req, b.warnOfDurability(ctx, c), c, name), nil
}

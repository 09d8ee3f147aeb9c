package database

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// The prefixes of queue items: static/<static role>, root/<connection>. Either may follow rotation.WatchPrefix.
const (
	staticWork = "static/"
	rootWork   = "root/"
)

// Work goes on with a rotation that is due, or that a crash or a dead database
// interrupted. It deals with failures itself, but for those of the store. Implements
// engine.Worker.
func (b *backend) Work(ctx context.Context, committer engine.Committer, _ int64, id string) error {
	id, check := strings.CutPrefix(id, rotation.WatchPrefix)
	release, err := b.locks.Take(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	if check {
		return b.repairPassword(ctx, committer, id)
	}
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
		return committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
			s, err := loadStatic(ctx, req.Storage, name)
			if err != nil || s == nil {
				return err
			}
			return s.scheduleRetry(req, rotation.Attempt{})
		})
	}
	if err != nil || !due {
		return err
	}
	if err := b.rotate(ctx, committer, name, rotation.Attempt{}); err != nil {
		b.logger.Warn("failed to rotate a password; will retry", "role", name, "error", err)
	}
	return nil
}

// late says whether the time in which the password may be changed is over. What may
// have been changed already must be seen to whenever that is.
func (s *static) late(now time.Time) bool {
	return s.Schedule.Window > 0 && !s.inDoubt() && now.Unix() > s.Planned+s.Schedule.Window
}

// start begins a rotation, or continues the one in flight. A role that its connection
// does not allow gets no new password, because nobody could read it.
func (s *static) start(ctx context.Context, req *engine.Request) error {
	if !s.inDoubt() {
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

// intend stores the password to set. That is a new one, unless the database may have the pending one.
// The queue item is due at once, for the successor of a crashed node. The role's lock keeps this node's worker away.
func (s *static) intend(ctx context.Context, req *engine.Request) error {
	c, err := needConnection(ctx, req.Storage, s.Connection)
	if err != nil {
		return err
	}
	if s.inDoubt() && mayApplyLate(c) {
		s.Watch.Extend()
	}
	if s.Pending == "" || s.Doubt == 0 {
		s.Applied = false
		if s.Pending, err = c.password(ctx, req, s.PasswordPolicy); err != nil {
			return err
		}
	}
	s.Doubt++ // until the end of the attempt that follows is known
	return s.save(req, time.Now().Unix())
}

// rotate sets the pending password of a static role, and stores the result. It is idempotent. The caller holds the role's lock.
func (b *backend) rotate(ctx context.Context, committer engine.Committer, name string, attempt rotation.Attempt) error {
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
	if err == nil {
		err = s.chooseAccounts(acting, committer, srv)
	}
	connected := err == nil
	if connected {
		err = srv.Run(acting, statements, dbms.Values{Name: s.Username, Password: dbms.Secret(s.Pending), Accounts: s.Accounts})
	}
	if err != nil {
		f := &staticFailure{Attempt: attempt, pending: s.Pending, doubt: connected && doubtful(err), rejected: connected && isRejection(err)}
		if k := b.kindOf(c); k.open != nil {
			f.diagnose(ctx, k, c, s)
		}
		f.assumePending(err)
		if !f.alreadySet(c, s) {
			if ferr := f.record(ctx, committer, name); ferr != nil {
				b.logger.Warn("failed to record a failed password rotation", "role", name, "error", ferr)
			}
			if f.workingPassword == s.Pending {
				return upstream(fmt.Sprintf("the static role %q has its new password, but the rotation did not finish and will be retried", name), err)
			}
			return upstream(fmt.Sprintf("the password of the static role %q could not be changed", name), err)
		}
	}
	login := rotation.Unknown
	if s.Watch.Suspended() {
		login = b.login(ctx, c, s.Username, s.Pending)
	}
	return settled(committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		if maySave(srv) {
			if err := requireSaving(ctx, req, c); err != nil {
				return err
			}
		}
		return s.confirm(ctx, req, login)
	}))
}

// confirm makes the pending password of s the stored role's current one. login is the result of a login with it, if there was one.
func (s *static) confirm(ctx context.Context, req *engine.Request, login rotation.Login) error {
	now, err := loadStatic(ctx, req.Storage, s.name)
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
	now.Applied, now.Probed, now.Earlier = false, false, nil
	now.Planned = now.Schedule.next(time.Now())
	if now.Watch.Suspended() {
		now.Watch.Resume(req.Work, staticWork+s.name, login)
	}
	req.Emit(rotated(s.name))
	return now.save(req, now.Planned)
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

// settled is err of storing what was done: the intent is stored, and what it
// intended done again by whoever is active, so it is no reason to ask another node.
func settled(err error) error {
	if err == nil {
		return nil
	}
	return engine.Errorf(engine.Unavailable, "the password was changed but is not stored yet; the active node will store it automatically")
}

// rotateRole changes the password of a static role now.
func (b *backend) rotateRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	release, err := b.locks.Take(ctx, staticWork+name)
	if err != nil {
		return nil, err
	}
	defer release()
	c, err := b.rotateNow(ctx, req.Committer, name)
	if err != nil {
		return nil, err
	}
	return b.warnOfOtherAccounts(ctx, req, b.warnOfDurability(ctx, c), c, name), nil
}

// rotateNow runs a manual rotation, and returns the role's connection. The caller holds the role's lock.
func (b *backend) rotateNow(ctx context.Context, committer engine.Committer, name string) (c *connection, err error) {
	attempt := rotation.Attempt{Manual: true}
	err = committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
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
		attempt.Queued = s.Next
		return s.start(ctx, req)
	})
	if err != nil {
		return nil, err
	}
	return c, b.rotate(ctx, committer, name, attempt)
}

// Reschedule implements engine.Rescheduler.
func (b *backend) Reschedule(ctx context.Context, req *engine.Request, at int64, id string) error {
	if name, ok := strings.CutPrefix(id, staticWork); ok {
		return rescheduleStatic(ctx, req, name)
	}

	name, ok := strings.CutPrefix(id, rootWork)
	if !ok || !rotation.IsBeyondBackoff(at) {
		return nil
	}
	c, err := loadConnection(ctx, req.Storage, name)
	if err != nil {
		return err
	}
	if c == nil || c.Root.Next != at {
		return nil
	}
	return c.later(req, time.Now())
}

func rescheduleStatic(ctx context.Context, req *engine.Request, name string) error {
	s, err := loadStatic(ctx, req.Storage, name)
	if err != nil || s == nil {
		return err
	}

	planned, next := rotation.Replan(s.Planned, s.Next, s.Schedule.next(time.Now()), s.Tries > 0 || s.Pending != "")
	if planned == s.Planned && next == s.Next {
		return nil
	}

	s.Planned = planned
	return s.save(req, next)
}

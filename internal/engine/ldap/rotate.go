package ldap

import (
	"context"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

func (b *backend) rotateRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	release, err := b.locks.Take(ctx, rolePrefix+name)
	if err != nil {
		return nil, err
	}
	defer release()

	var r *role
	if err := req.Committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		r, err = needRole(ctx, req, name)
		return err
	}); err != nil {
		return nil, err
	}

	return nil, b.rotate(ctx, req.Committer, r, byRequest)
}

// rotateIfDue handles a role's queue item. The role's lock is held.
func (b *backend) rotateIfDue(ctx context.Context, committer engine.Committer, name string) error {
	var r *role
	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		r, err = loadRole(ctx, req, name)
		return err
	})
	if err != nil {
		return err
	}
	if r == nil || r.Next > time.Now().Unix() {
		return nil
	}

	err = b.rotate(ctx, committer, r, byWorker)
	if isRotationFailure(err) { // the retry is in the queue
		b.logger.Warn("failed to rotate a password; will retry", "role", name, "error", err)
		return nil
	}
	return err
}

type attempt struct {
	role        *role         // as it was before; Next is 0 for a role that is being created
	dn          string        // the DN of the role's entry
	pending     engine.Secret // the stored password to set; "" until prepare succeeds
	resumed     bool          // an earlier attempt may have set pending
	probeFailed bool          // a bind with pending has failed
	discard     bool          // the directory refuses pending, and does not have it
}

// rotate changes the password of a role, whose lock is held. A new role is stored together with its first password.
// If it returns an Upstream or Invalid error, a retry is queued, or the new role was not created.
func (b *backend) rotate(ctx context.Context, committer engine.Committer, r *role, by trigger) error {
	attemptCtx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	a := &attempt{role: r}
	s, err := b.open(attemptCtx, committer, by)
	if err != nil {
		return a.fail(ctx, committer, by, err)
	}
	defer s.Close()

	if err := a.prepare(ctx, committer, s); err != nil {
		return a.fail(ctx, committer, by, err)
	}
	if err := a.set(s); err != nil {
		return a.fail(ctx, committer, by, err)
	}

	// Only a watched password is tested, because confirm needs the result to resume the watch.
	login := rotation.Unknown
	if a.resumed || r.Watch.Suspended() {
		login = s.login(a.dn, a.pending)
	}
	return a.confirm(ctx, committer, login)
}

// fail records that the attempt failed with err, and returns the error to report.
func (a *attempt) fail(ctx context.Context, committer engine.Committer, by trigger, err error) error {
	if !isRotationFailure(err) {
		return err // storage failed, so the outcome of a commit may be unknown: leave the queue as it is
	}
	if storeErr := a.recordFailure(ctx, committer, by); storeErr != nil {
		return &engine.Error{Kind: engine.Unavailable, Text: err.Error(), Err: storeErr}
	}
	return err
}

// managedEntry finds the entry whose password the role may change.
func (s *session) managedEntry(r *role) (*ldap.Entry, error) {
	entry, err := s.roleEntry(r)
	if err != nil {
		return nil, err
	}
	return entry, s.checkNotBindAccount(entry)
}

// prepare claims the entry, and stores the pending password with an immediate retry, in case this node crashes.
// The role's lock keeps the local worker from running that retry early.
func (a *attempt) prepare(ctx context.Context, committer engine.Committer, s *session) error {
	entry, err := s.managedEntry(a.role)
	if err != nil {
		return err
	}

	var r *role
	var resumed, probeFailed bool
	err = committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		r, err = loadRole(ctx, req, a.role.name)
		if err != nil {
			return err
		}
		exists := r != nil
		existedBefore := a.role.isStored()
		if exists != existedBefore {
			return engine.Errorf(engine.Unavailable,
				"the static role %q was created or deleted by a concurrent request: try again", a.role.name)
		}
		if !exists {
			r = new(*a.role)
		}

		if err := r.claimEntry(ctx, req, s.config, entry); err != nil {
			return err
		}

		resumed = r.Pending != ""
		probeFailed = r.Probed
		r.Probed = false
		if resumed {
			r.Watch.Extend()
		} else {
			r.Pending, err = s.config.generatePassword(ctx, req)
			if err != nil {
				return err
			}
		}
		return r.save(req, time.Now().Unix())
	})
	if err != nil {
		return err
	}

	a.dn = entry.DN
	a.pending = r.Pending
	a.resumed = resumed
	a.probeFailed = probeFailed
	return nil
}

// set sets the pending password. Failed binds lock accounts, so it binds as the entry only after an error on a resumed
// attempt. It repeats a failed bind only after a password policy error or a lost response.
func (a *attempt) set(s *session) error {
	err := s.setPassword(a.dn, "", a.pending)
	if err == nil {
		return nil
	}
	if !hadNoEffect(err) {
		if applied := a.probeAfterError(s, err); applied {
			return nil
		}
		return engine.Errorf(engine.Upstream, "the password of %q may or may not have changed: %s. "+
			"The rotation continues in the background", a.dn, describeError(err, a.pending))
	}

	// Password quality, history and minimum age are refused with these codes.
	byPolicy := hasCode(err, ldap.LDAPResultConstraintViolation, ldap.LDAPResultUnwillingToPerform, ldap.LDAPResultInvalidAttributeSyntax)
	mayProbe := byPolicy || !a.probeFailed
	if a.resumed && mayProbe {
		valid, err := s.tryBind(a.dn, a.pending)
		if err != nil {
			return err
		}
		if valid {
			return nil
		}
		a.probeFailed = true
	}

	a.discard = !a.resumed || byPolicy
	return engine.Errorf(engine.Upstream, "the directory refused to change the password of %q: %s. "+
		"Check that binddn may change this password, and that password_policy generates passwords that the directory accepts",
		a.dn, describeError(err, a.pending))
}

// probeAfterError binds to find out whether a retry set the password despite an ambiguous error. A directory or proxy can fail after
// every write. It tries the current password first, so that no bind fails while clients have a valid one.
func (a *attempt) probeAfterError(s *session, cause error) (applied bool) {
	if _, responded := ldapconn.ResultCode(cause); !responded || !a.resumed {
		a.probeFailed = false // the next attempt may bind again
		return false
	}
	if a.probeFailed {
		return false
	}

	if login := s.login(a.dn, a.role.Password); login != rotation.Refused {
		return false
	}

	login := s.login(a.dn, a.pending)
	a.probeFailed = login == rotation.Refused
	return login == rotation.Accepted
}

// confirm makes the pending password the current one. login is the result of a bind with it, if there was one.
func (a *attempt) confirm(ctx context.Context, committer engine.Committer, login rotation.Login) error {
	err := editRole(ctx, committer, a.role.name, func(req *engine.Request, r *role) error {
		now := time.Now()
		if r.Password == a.pending && r.Pending != a.pending { // another node has confirmed it
			return nil
		}
		if r.Pending != a.pending { // this node was paused, and may have overwritten a later password
			return r.save(req, now.Unix())
		}

		r.LastPassword = r.Password
		r.Password = r.Pending
		r.Pending = ""
		r.Probed = false
		r.Skipped = false
		r.Tries = 0
		r.Rotated = now.UnixMilli()
		r.Planned = now.Unix() + r.Period
		if r.Watch.Suspended() {
			r.Watch.Resume(req.Work, rolePrefix+r.name, login)
		}

		credentials := "static-cred/" + r.name
		req.Emit(engine.Event{
			Type:     "ldap/rotate",
			Path:     "rotate-role/" + r.name,
			DataPath: credentials,
			Subject:  credentials,
			Modified: true,
			Metadata: map[string]string{"name": r.name},
		})
		return r.save(req, r.Planned)
	})
	if err != nil {
		return errNotStored(err)
	}
	return nil
}

// recordFailure queues a retry. It removes a new role whose first password the directory has refused.
func (a *attempt) recordFailure(ctx context.Context, committer engine.Committer, by trigger) error {
	return editRole(ctx, committer, a.role.name, func(req *engine.Request, r *role) error {
		isOwnPending := a.pending != "" && a.pending == r.Pending
		if isOwnPending {
			if a.discard && !a.role.isStored() {
				r.erase(req)
				return nil
			}
			r.Probed = a.probeFailed
			if a.discard {
				r.Pending = ""
				r.Probed = false
			}
		}

		var next time.Time
		r.Tries, next = rotation.Attempt{Manual: by == byRequest, Queued: a.role.Next}.Retry(r.Tries)
		return r.save(req, next.Unix())
	})
}

// Reschedule implements engine.Rescheduler.
func (b *backend) Reschedule(ctx context.Context, req *engine.Request, at int64, id string) error {
	if name, ok := strings.CutPrefix(id, rolePrefix); ok {
		return rescheduleRole(ctx, req, name)
	}
	if id != rootWork || !rotation.IsBeyondBackoff(at) {
		return nil
	}

	c, err := loadConfig(ctx, req)
	if err != nil {
		return err
	}
	if c == nil || c.Root.Next != at {
		return nil
	}

	c.queueRoot(req, time.Now())
	return storage.PutJSON(req.Storage, configKey, c)
}

func rescheduleRole(ctx context.Context, req *engine.Request, name string) error {
	r, err := loadRole(ctx, req, name)
	if err != nil || r == nil {
		return err
	}

	planned, next := rotation.Replan(r.Planned, r.Next, time.Now().Unix()+r.Period, r.Tries > 0 || r.Pending != "")
	if planned == r.Planned && next == r.Next {
		return nil
	}

	r.Planned = planned
	return r.save(req, next)
}

package database

import (
	"context"
	"errors"
	"math/bits"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// loginTimeout gives the logins after a failed attempt their own deadline, because the attempt may have timed out.
const loginTimeout = 10 * time.Second

// staticFailure is a failed attempt to set a static role's pending password, with the results of the logins after it.
type staticFailure struct {
	rotation.Attempt
	pending  string
	doubt    bool // this attempt may have set pending
	rejected bool // the database responded with an error
	// replacePending means that the database rejects pending, which an earlier attempt may have set.
	replacePending  bool
	workingPassword string // the password to give to clients; "": unknown
	currentRefused  bool   // the database refused the password that clients get
	assumed         bool   // no login has confirmed workingPassword
}

// isRejection reports whether err is the database's own response to a statement.
func isRejection(err error) bool {
	f, ok := errors.AsType[*dbms.Failure](err)
	return ok && f.Rejected
}

// isSampledAttempt selects manual attempts, and automatic attempts 1, 2, 4, 8 and so on. It rate-limits failed logins,
// which lock accounts, and the storing of further passwords.
func isSampledAttempt(a rotation.Attempt, tries int) bool {
	return a.Manual || bits.OnesCount(uint(tries+1)) == 1
}

// diagnose finds out which password works after a failure, and whether to replace the pending one.
func (f *staticFailure) diagnose(ctx context.Context, k kind, c *connection, s *static) {
	isRetry := s.isRetry()
	rejectedRetry := f.rejected && isRetry
	sampled := isSampledAttempt(f.Attempt, s.Tries)

	mayHaveChanged := f.doubt || isRetry || len(s.Earlier) > 0
	rateLimited := s.Probed && !sampled
	if !mayHaveChanged || rateLimited {
		f.replacePending = rejectedRetry && !f.doubt
		return
	}

	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()

	// A plugin reports outages, rejections and wrong passwords alike, so rule out an outage first.
	if c.External != nil {
		if err := k.login(ctx, c, c.Username, c.Password); err != nil {
			f.replacePending = rejectedRetry && f.Manual
			return
		}
	}
	mayReplace := !f.doubt || sampled
	f.replacePending = rejectedRetry && mayReplace

	f.findWorkingPassword(ctx, k, c, s)
}

// findWorkingPassword logs in with the passwords that the database may have, and records the results in f.
func (f *staticFailure) findWorkingPassword(ctx context.Context, k kind, c *connection, s *static) {
	// The current password goes first, so that no login fails while clients have a valid one.
	current := s.currentPassword()
	if current != "" {
		err := k.login(ctx, c, s.Username, current)
		if err == nil {
			f.workingPassword = current
			return
		}
		if !refused(err) {
			return
		}
	}

	f.currentRefused = true
	others := []string{s.Pending, s.Password}
	if len(s.Earlier) > 0 {
		others = append(others, s.Earlier[rand.N(len(s.Earlier))]) // trying all would lock the account
	}
	for _, password := range others {
		if password == "" || password == current {
			continue
		}
		if k.acceptsPassword(ctx, c, s.Username, password) {
			f.workingPassword = password
			return
		}
	}
}

// assumePending selects the pending password if a statement set it before err, even though no login worked.
// The account may not allow logins from this node.
func (f *staticFailure) assumePending(err error) {
	if e, ok := errors.AsType[*dbms.Failure](err); ok && e.Applied && f.workingPassword == "" {
		f.workingPassword = f.pending
		f.assumed = true
		f.replacePending = false
	}
}

// alreadySet reports whether an earlier attempt completed the rotation, and the database only refuses to repeat the password.
// A built-in database needs a single statement for this, because a login does not prove that later statements ran.
func (f *staticFailure) alreadySet(c *connection, s *static) bool {
	rejectedRetry := f.rejected && s.isRetry()
	if f.workingPassword != s.Pending || !rejectedRetry {
		return false
	}
	if c.External != nil {
		return true
	}

	statements := strings.TrimRight(strings.Join(s.Rotation, ""), "; \t\r\n")
	isSingleStatement := len(s.Rotation) <= 1 && !strings.Contains(statements, ";")
	return !f.doubt && isSingleStatement
}

// record stores the failure, and queues the retry.
func (f *staticFailure) record(ctx context.Context, committer engine.Committer, name string) error {
	return committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if s == nil || s.Pending != f.pending {
			return nil
		}

		before := s.currentPassword()
		f.apply(s)
		if s.currentPassword() != before {
			req.Emit(rotated(name))
		}
		return s.scheduleRetry(req, f.Attempt)
	})
}

// apply updates the passwords of s. With Doubt at 0, the next attempt generates a new one.
func (f *staticFailure) apply(s *static) {
	if !f.doubt {
		s.Doubt-- // the attempt was counted when it started, and is now known to have had no effect
	}

	hasPasswordEvidence := f.workingPassword != "" || f.currentRefused
	if hasPasswordEvidence {
		s.Probed = f.workingPassword == "" || f.assumed // no login succeeded
	}
	if f.workingPassword != "" {
		s.Applied = f.workingPassword == s.Pending
		if !s.Applied {
			s.Password = f.workingPassword
		}
	}

	if !f.replacePending {
		return
	}
	switch {
	case !s.Applied:
		s.Earlier = append(s.Earlier, s.Pending)
		s.Doubt = 0
	case !f.doubt || f.currentRefused: // the database refuses to set it twice, so only a new password can finish the rotation
		s.Password = s.Pending
		s.Applied = false
		s.Doubt = 0
	}
}

// scheduleRetry stores s after a failed attempt.
func (s *static) scheduleRetry(req *engine.Request, a rotation.Attempt) error {
	var next time.Time
	s.Tries, next = a.Retry(s.Tries)
	return s.save(req, next.Unix())
}

// currentPassword returns the password that clients get.
func (s *static) currentPassword() string {
	if s.Applied && s.Pending != "" {
		return s.Pending
	}
	return s.Password
}

// isRetry reports, during an attempt, whether an earlier one may have set s.Pending. Doubt includes the current attempt.
func (s *static) isRetry() bool { return s.Doubt > 1 }

// inDoubt reports whether the database's password may differ from s.Password.
func (s *static) inDoubt() bool { return s.Doubt > 0 || len(s.Earlier) > 0 }

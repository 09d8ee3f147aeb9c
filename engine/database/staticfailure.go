package database

import (
	"context"
	"errors"
	"math/bits"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/database/dbms"
	"github.com/strongroom/strongroom/engine/rotation"
)

// loginTimeout gives the logins after a failed attempt their own deadline, because the attempt may have timed out.
const loginTimeout = 10 * time.Second

// staticFailure is a failed attempt to set a static role's pending password, with the results of the logins after it.
type staticFailure struct {
	rotation.Attempt
	pending  string
	doubt    bool // this attempt may have set pending
	rejected bool // the database responded with an error
	// replace means that the database rejects pending, which an earlier attempt may have set.
	replace bool
	working string // the password to give to clients; "": unknown
	refused bool   // the database refused the password that clients get
	assumed bool   // no login has confirmed working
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
	retry, due := s.Doubt > 1, isSampledAttempt(f.Attempt, s.Tries)
	if !f.doubt && !retry && len(s.Earlier) == 0 || s.Probed && !due {
		f.replace = f.rejected && retry && !f.doubt
		return
	}

	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()

	// A plugin reports outages, rejections and wrong passwords alike, so rule out an outage first.
	if c.External != nil && k.login(ctx, c, c.Username, c.Password) != nil {
		f.replace = f.rejected && retry && f.Manual
		return
	}
	f.replace = f.rejected && retry && (!f.doubt || due)

	// The current password goes first, so that no login fails while clients have a valid one.
	current := s.currentPassword()
	if current != "" {
		if err := k.login(ctx, c, s.Username, current); !refused(err) {
			if err == nil {
				f.working = current
			}
			return
		}
	}

	f.refused = true
	others := []string{s.Pending, s.Password}
	if len(s.Earlier) > 0 {
		others = append(others, s.Earlier[rand.N(len(s.Earlier))]) // trying all would lock the account
	}
	for _, password := range others {
		if password != "" && password != current && k.acceptsPassword(ctx, c, s.Username, password) {
			f.working = password
			return
		}
	}
}

// assumePending selects the pending password if a statement set it before err, even though no login worked.
// The account may not allow logins from this node.
func (f *staticFailure) assumePending(err error) {
	if e, ok := errors.AsType[*dbms.Failure](err); ok && e.Applied && f.working == "" {
		f.working, f.assumed, f.replace = f.pending, true, false
	}
}

// alreadySet reports whether an earlier attempt completed the rotation, and the database only refuses to repeat the password.
// A built-in database needs a single statement for this, because a login does not prove that later statements ran.
func (f *staticFailure) alreadySet(c *connection, s *static) bool {
	single := len(s.Rotation) <= 1 && !strings.Contains(strings.TrimRight(strings.Join(s.Rotation, ""), "; \t\r\n"), ";")
	return f.working == s.Pending && f.rejected && s.Doubt > 1 && (c.External != nil || !f.doubt && single)
}

// record stores the failure, and queues the retry.
func (f *staticFailure) record(ctx context.Context, committer engine.Committer, name string) error {
	return committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil || s == nil || s.Pending != f.pending {
			return err
		}

		before := s.currentPassword()
		if f.apply(s); s.currentPassword() != before {
			req.Emit(rotated(name))
		}
		return s.scheduleRetry(req, f.Attempt)
	})
}

// apply updates the passwords of s. With Doubt at 0, the next attempt generates a new one.
func (f *staticFailure) apply(s *static) {
	if !f.doubt {
		s.Doubt--
	}

	if f.working != "" || f.refused {
		s.Probed = f.working == "" || f.assumed
	}
	if f.working != "" {
		if s.Applied = f.working == s.Pending; !s.Applied {
			s.Password = f.working
		}
	}

	switch {
	case !f.replace:
	case !s.Applied:
		s.Earlier, s.Doubt = append(s.Earlier, s.Pending), 0
	case !f.doubt || f.refused: // the database refuses to set it twice, so only a new password can finish the rotation
		s.Password, s.Applied, s.Doubt = s.Pending, false, 0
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

// inDoubt reports whether the database's password may differ from s.Password.
func (s *static) inDoubt() bool { return s.Doubt > 0 || len(s.Earlier) > 0 }

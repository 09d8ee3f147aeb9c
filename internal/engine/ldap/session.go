package ldap

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
)

const (
	// dialSeconds is the part of attemptTimeout that the servers in url share for connecting.
	dialSeconds = 30
	// rejectedPause suspends background binds after the directory rejects the bind account.
	rejectedPause = time.Hour
)

// A trigger says who started a rotation.
type trigger int

const (
	byRequest trigger = iota
	byWorker
)

// session is a connection for one rotation.
type session struct {
	*ldapconn.Conn
	config *config
	// usedPending means that the bind succeeded with the bind account's pending password.
	usedPending bool
}

// dial connects without binding.
func dial(ctx context.Context, c *config) (*session, error) {
	server := c.Server
	urls := strings.Count(c.URL, ",") + 1
	secondsPerURL := max(dialSeconds/urls, 1)
	server.ConnectTimeout = min(server.ConnectTimeout, int64(secondsPerURL))

	conn, err := server.Dial(ctx)
	if err != nil {
		return nil, engine.Errorf(engine.Upstream, "cannot connect to the directory: %v. "+
			"Check the config's url, starttls and certificate parameters", err)
	}
	return &session{Conn: conn, config: c}, nil
}

// open connects and binds as the bind account.
func (b *backend) open(ctx context.Context, committer engine.Committer, by trigger) (*session, error) {
	s, unlock, err := b.openLocked(ctx, committer, by)
	if err != nil {
		return nil, err
	}
	unlock()
	return s, nil
}

// openLocked is like open, but holds bindLock until unlock is called.
func (b *backend) openLocked(ctx context.Context, committer engine.Committer, by trigger) (_ *session, unlock func(), err error) {
	c, err := currentConfig(ctx, committer)
	if err != nil {
		return nil, nil, err
	}
	s, err := dial(ctx, c)
	if err != nil {
		return nil, nil, err
	}

	unlock, err = b.locks.Take(ctx, bindLock)
	if err != nil {
		s.Close()
		return nil, nil, engine.Errorf(engine.Upstream,
			"timed out because another request or rotation is still waiting for the LDAP server to respond: try again")
	}
	if err := s.authenticate(ctx, committer, by); err != nil {
		unlock()
		s.Close()
		return nil, nil, err
	}
	return s, unlock, nil
}

// authenticate binds with the credentials that are stored now, and records whether the directory rejected them.
func (s *session) authenticate(ctx context.Context, committer engine.Committer, by trigger) error {
	c, err := currentConfig(ctx, committer)
	if err != nil {
		return err
	}
	switch {
	case c.Server != s.config.Server: // the new password must not go to the old server
		return engine.Errorf(engine.Upstream, "the config changed while connecting to the directory: try again")
	case by == byWorker && time.Since(time.Unix(c.Rejected, 0)) < rejectedPause:
		return engine.Errorf(engine.Upstream, "the directory rejected bindpass, so the engine retries only once an hour: "+
			"write the correct bindpass to the config")
	}
	s.config = c

	accepted, err := s.tryBind(c.bindName(), c.Root.Pending)
	s.usedPending = accepted
	if err != nil {
		return err
	}
	if !accepted {
		accepted, err = s.tryBind(c.bindName(), c.BindPass)
		if err != nil {
			return err
		}
	}
	if accepted && c.Rejected == 0 {
		return nil // there is no earlier rejection to clear
	}
	return recordBindResult(ctx, committer, c, accepted)
}

// recordBindResult stores whether the directory accepted the credentials of c. It returns an error if it did not.
func recordBindResult(ctx context.Context, committer engine.Committer, c *config, accepted bool) error {
	err := editConfig(ctx, committer, func(_ *engine.Request, stored *config) {
		if accepted {
			stored.Rejected = 0
		} else if stored.sameCredentials(c) && stored.Server == c.Server {
			stored.Rejected = time.Now().Unix()
		}
	})
	if !accepted {
		return &engine.Error{Kind: engine.Upstream, Err: err,
			Text: "the directory rejected binddn and bindpass: " +
				"check that the account is not locked, and write its correct password to the config"}
	}
	return err
}

// tryBind reports whether the directory accepts the password. An error means that the result is unknown.
func (s *session) tryBind(name string, password engine.Secret) (bool, error) {
	if name == "" || password == "" { // an anonymous bind succeeds, and proves nothing
		return false, nil
	}

	err := s.Bind(name, string(password))
	if err == nil {
		return true, nil
	}
	if ldapconn.BindRefused(err) {
		return false, nil
	}
	return false, engine.Errorf(engine.Upstream, "cannot bind to the directory: %s", describeError(err, password))
}

// setPassword changes the password of an entry. old is empty unless the entry is the bind account.
func (s *session) setPassword(dn string, old, password engine.Secret) error {
	modify := ldap.NewModifyRequest(dn, nil)
	if s.config.Schema == schemaAD {
		modify.Replace("unicodePwd", []string{unicodePwd(password)})
		return s.Modify(modify)
	}

	// The RFC 3062 operation makes the directory hash the password. A plain modify may store it in clear text.
	_, err := s.PasswordModify(ldap.NewPasswordModifyRequest(dn, string(old), string(password)))
	if !hasCode(err, ldap.LDAPResultProtocolError) { // the response to an unknown operation
		return err
	}

	modify.Replace("userPassword", []string{string(password)})
	return s.Modify(modify)
}

// unicodePwd encodes a password for Active Directory: quoted, in UTF-16LE.
func unicodePwd(password engine.Secret) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(`"` + string(password) + `"`)) {
		out = binary.LittleEndian.AppendUint16(out, unit)
	}
	return string(out)
}

func hasCode(err error, codes ...uint16) bool {
	code, ok := ldapconn.ResultCode(err)
	return ok && slices.Contains(codes, code)
}

// hadNoEffect reports whether a write certainly had no effect. A proxy returns the excluded codes when it loses its backend.
func hadNoEffect(err error) bool {
	_, responded := ldapconn.ResultCode(err)
	return responded && !hasCode(err, ldap.LDAPResultOperationsError, ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultAdminLimitExceeded,
		ldap.LDAPResultUnavailable, ldap.LDAPResultOther)
}

// describeError returns the text of a directory's error. It omits a diagnostic that has four consecutive bytes of a password.
func describeError(err error, passwords ...engine.Secret) string {
	code, responded := ldapconn.ResultCode(err)
	e, _ := errors.AsType[*ldap.Error](err)
	if !responded {
		return "the connection broke or timed out"
	}

	text := fmt.Sprintf("result %d, %s", code, ldap.LDAPResultCodeMap[code])
	if e.Err == nil || e.Err.Error() == "" {
		return text
	}

	diagnostic := e.Err.Error()
	for _, p := range passwords {
		n := min(len(p), 4)
		for i := 0; n > 0 && i+n <= len(p); i++ {
			if strings.Contains(diagnostic, string(p[i:i+n])) {
				return text
			}
		}
	}
	return fmt.Sprintf("%s (%.200q)", text, diagnostic)
}

package ldap

import (
	"context"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// repairPassword repairs the password of the rotation id if a delayed change has overwritten it. The rotation's lock is held.
func (b *backend) repairPassword(ctx context.Context, committer engine.Committer, id string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	if id == rootWork {
		return b.checkRoot(ctx, committer)
	}
	return b.checkRole(ctx, committer, strings.TrimPrefix(id, rolePrefix))
}

// login is tryBind for a rotation.Watch.
func (s *session) login(name string, password engine.Secret) rotation.Login {
	valid, err := s.tryBind(name, password)
	if err != nil {
		return rotation.Unknown
	}
	if valid {
		return rotation.Accepted
	}
	return rotation.Refused
}

// checkRole queues a rotation if the role's password is refused.
func (b *backend) checkRole(ctx context.Context, committer engine.Committer, name string) error {
	var r *role
	err := editRole(ctx, committer, name, func(_ *engine.Request, stored *role) error {
		r = stored
		return nil
	})
	if err != nil {
		return err
	}
	if r == nil || !r.Watch.Due() {
		return nil
	}

	login := rotation.Unknown
	if r.Pending == "" {
		if s, err := b.open(ctx, committer, byWorker); err == nil {
			login = s.login(r.Entry, r.Password)
			s.Close()
		}
	}
	if login == rotation.Refused {
		b.logger.Warn("the directory refuses a static role's password, which a delayed change may have overwritten; rotating it again",
			"role", name)
	}

	return editRole(ctx, committer, name, func(req *engine.Request, r *role) error {
		if !r.Watch.Due() {
			return nil
		}

		r.Watch.Record(req.Work, rolePrefix+name, login)
		if login == rotation.Refused {
			r.Planned = time.Now().Unix()
			return r.save(req, r.Planned)
		}
		return r.save(req, r.Next)
	})
}

// watchRoot starts watching the pending password of a root rotation that took several attempts.
func (c *config) watchRoot(req *engine.Request) {
	c.Watch.Extend(string(c.Root.Pending))
	c.Watch.Schedule(req.Work, rootWork)
}

// checkRoot adopts a delayed password that has replaced bindpass.
func (b *backend) checkRoot(ctx context.Context, committer engine.Committer) error {
	c, err := currentConfig(ctx, committer)
	if engine.KindOf(err) == engine.Invalid { // the config was deleted
		return nil
	}
	if err != nil {
		return err
	}
	if !c.Watch.Due() {
		return nil
	}

	working, login := findWorkingRootPassword(ctx, c)
	if working != "" {
		b.logger.Warn("a delayed change has overwritten the password of binddn; using that password")
	}

	return editConfig(ctx, committer, func(req *engine.Request, c *config) {
		if working != "" {
			c.BindPass = working
			c.Rejected = 0
			login = rotation.Accepted
		}
		c.Watch.Record(req.Work, rootWork, login)
		if login == rotation.Refused { // more binds would only lock the account
			c.Watch = rotation.Watch{}
		}
	})
}

// findWorkingRootPassword returns the result of a bind with bindpass, and the delayed password that works instead, if any.
func findWorkingRootPassword(ctx context.Context, c *config) (working engine.Secret, _ rotation.Login) {
	others := c.Watch.Others(string(c.BindPass))
	if len(others) == 0 {
		return "", rotation.Accepted
	}

	s, err := dial(ctx, c)
	if err != nil {
		return "", rotation.Unknown
	}
	defer s.Close()

	// A rotation in flight may have set its password. If none is pending, the empty password counts as refused.
	if login := s.login(c.bindName(), c.Root.Pending); login != rotation.Refused {
		return "", rotation.Unknown
	}
	if login := s.login(c.bindName(), c.BindPass); login != rotation.Refused {
		return "", login
	}

	for _, password := range others {
		switch s.login(c.bindName(), engine.Secret(password)) {
		case rotation.Accepted:
			return engine.Secret(password), rotation.Refused
		case rotation.Unknown:
			return "", rotation.Unknown
		}
	}
	return "", rotation.Refused
}

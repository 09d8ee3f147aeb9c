package database

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// startPlugin starts the plugin of c early, so that a broken plugin leaves no rotation pending. c may be nil or built in.
func (b *backend) startPlugin(ctx context.Context, c *connection) error {
	if c == nil || c.External == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, operation)
	defer cancel()

	srv, _, err := b.server(ctx, c)
	if err != nil {
		return err
	}
	return srv.(*pluginServer).start(ctx)
}

// trySetPluginRoot is trySetRoot for a plugin. Its verification may check nothing or always fail, and its database may
// apply a change late, so no password is discarded until one is set. If the plugin does not verify logins and its database
// refuses a repeated password, retries never succeed once an unconfirmed attempt has set the password.
func (b *backend) trySetPluginRoot(ctx context.Context, c *connection) (set, sure bool, err error) {
	srv, usesPending, err := b.server(ctx, c)
	if err != nil {
		return false, false, err
	}
	p := srv.(*pluginServer)
	change := dbms.Values{Name: c.Username, Password: dbms.Secret(c.Root.Pending)}
	if usesPending && b.kindOf(c).acceptsPassword(ctx, c, c.Username, c.Root.Pending) {
		return true, true, nil
	}

	setWith := func(password string) error { // uses a new instance, which must log in: see trySetRoot
		instance := openPlugin(b.plugins, c.settings(password), false)
		defer instance.Close()
		return instance.Run(ctx, c.Rotation, change)
	}
	setErr := setWith(c.Password)
	isFirstAttempt := c.Root.Tries == 0
	if setErr != nil && isFirstAttempt {
		return false, false, setErr
	}

	newLoginErr := p.login(ctx, c.Username, c.Root.Pending)
	onlyOldWorks := false
	if refused(newLoginErr) {
		oldLoginErr := p.login(ctx, c.Username, c.Password)
		onlyOldWorks = oldLoginErr == nil
	}

	if setErr != nil {
		if onlyOldWorks {
			return false, false, setErr
		}
		// An earlier attempt may have set it. Only a change that logs in with the new password can tell.
		if retryErr := setWith(c.Root.Pending); retryErr != nil {
			return false, false, setErr
		}
		return true, true, nil
	}

	if onlyOldWorks {
		return false, false, &dbms.Failure{
			Text: "the plugin reported success, but only the old password works: check root_rotation_statements",
		}
	}
	if newLoginErr != nil && c.Verify {
		return false, false, newLoginErr
	}
	return true, true, nil
}

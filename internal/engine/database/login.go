package database

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
)

var errFixedLogin = errors.New("connection_url lacks {{username}} or {{password}}")

// login opens a new connection as user, outside the pool. Any error from a plugin counts as a refusal.
func (k kind) login(ctx context.Context, c *connection, user, password string) error {
	settings := c.settings(password)
	if user != c.Username {
		hasPlaceholders := strings.Contains(c.URL, "{{username}}") && strings.Contains(c.URL, "{{password}}")
		if c.External == nil && c.URL != "" && !hasPlaceholders {
			return errFixedLogin
		}

		settings.Username = user
		if !isRedis(c) { // in Redis, a certificate does not name the user
			settings.Certificate, settings.Key = "", ""
		}
		if isMySQL(c) { // the user may have no access to the connection's database
			settings.URL = mysql.WithoutDatabase(settings.URL)
		}
	}

	srv, err := k.open(settings)
	if err != nil {
		return err
	}
	defer srv.Close()
	return srv.Run(ctx, nil, dbms.Values{}) // without statements, it only logs in
}

// acceptsPassword reports whether user has that password. Some plugins verify nothing, so a wrong password must fail too.
func (k kind) acceptsPassword(ctx context.Context, c *connection, user, password string) bool {
	if err := k.login(ctx, c, user, password); err != nil {
		return false
	}
	if c.External == nil {
		return true
	}

	wrongPasswordErr := k.login(ctx, c, user, rand.Text())
	return refused(wrongPasswordErr)
}

// Package mysql connects the database engine to MySQL and MariaDB. Their account statements commit one by one, so a
// failure can leave earlier ones done. Its errors contain no password.
//
// https://developer.hashicorp.com/vault/api-docs/secret/databases/mysql-maria
package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine/database/dbms"
)

// Rotation is the default rotation statement. Run applies it to every host of the user.
const Rotation = `ALTER USER '{{name}}'@'<every host>' IDENTIFIED BY '{{password}}'`

// Server is a pool of connections. Safe for concurrent use.
type Server struct{ db *sql.DB }

// Open validates the settings and returns their pool. It does not connect.
func Open(s dbms.Settings) (*Server, error) {
	c, err := newConnector(s)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(c)
	db.SetMaxOpenConns(s.MaxOpen)
	db.SetMaxIdleConns(s.MaxIdle)
	db.SetConnMaxLifetime(s.MaxLifetime)
	db.SetConnMaxIdleTime(waitTimeout / 2)
	return &Server{db}, nil
}

// Close closes the idle connections, and each other one after its use.
func (s *Server) Close() { s.db.Close() }

// Run runs the statements in order. Without any, it only checks the connection.
// Statements that set a password do not start after the deadline of ctx, or while an earlier attempt may still set it.
func (s *Server) Run(ctx context.Context, statements []string, v dbms.Values) error {
	return s.withSession(ctx, v, func(c *session) error {
		if len(statements) == 0 {
			return c.conn.PingContext(ctx)
		}
		if v.Password != "" {
			if err := cmp.Or(c.lockRotation(ctx), checkDeadline(ctx)); err != nil {
				return err
			}
		}
		if slices.Equal(statements, []string{Rotation}) {
			hosts, err := c.hosts(ctx)
			if err != nil {
				return err
			}
			if len(hosts) == 0 {
				return refusal("the database has no user with this name")
			}
			statements = []string{"ALTER USER " + accounts(hosts, " IDENTIFIED BY '{{password}}'")}
		}
		return c.run(ctx, statements, nil)
	})
}

// Create runs the statements that create the user v.Name, unless a user of that name exists on any host.
// They do not start after the deadline of ctx, and a Drop waits for them.
func (s *Server) Create(ctx context.Context, statements []string, v dbms.Values) error {
	started := false
	err := s.withSession(ctx, v, func(c *session) error {
		if err := c.lock(ctx, lockWait); err != nil {
			return err
		}
		hosts, err := c.hosts(ctx)
		if err != nil {
			return err
		}
		if len(hosts) > 0 {
			return &dbms.Failure{Taken: true, Text: "the database already has a user with this name: add {{random 8}} to username_template"}
		}
		if err := checkDeadline(ctx); err != nil {
			return err
		}
		started = true
		return c.run(ctx, statements, nil)
	})
	if f, ok := errors.AsType[*dbms.Failure](err); ok {
		f.NotStarted = !started
	}
	return err
}

// Drop locks every account of the user, and then runs the statements or, without any, drops the accounts.
// When it returns nil, no Create of the user is in flight.
func (s *Server) Drop(ctx context.Context, statements []string, name string) (found bool, err error) {
	err = s.withSession(ctx, dbms.Values{Name: name}, func(c *session) error {
		// Any user can take the lock, also this one. So the accounts go first, whoever holds it.
		lockErr := c.lock(ctx, 0)
		if found, err = c.remove(ctx, statements); err != nil || lockErr == nil {
			return err
		}
		if err := c.lock(ctx, lockWait); err != nil {
			return err
		}
		late, err := c.remove(ctx, statements)
		found = found || late
		return err
	})
	return found, err
}

// remove is one pass of Drop.
func (c *session) remove(ctx context.Context, statements []string) (found bool, err error) {
	hosts, err := c.hosts(ctx)
	if err != nil {
		return false, err
	}
	if len(hosts) == 0 {
		return false, c.cleanUp(ctx, statements)
	}
	// The statements may fail, or miss a host. Servers before MySQL 5.7 and MariaDB 10.4 refuse this one.
	if err := c.run(ctx, []string{"ALTER USER " + accounts(hosts, "") + " ACCOUNT LOCK"}, nil); err != nil && errorNumber(err) == 0 {
		return true, err
	}
	if len(statements) == 0 {
		statements = []string{"DROP USER " + accounts(hosts, "")}
	}
	// An earlier attempt may have run some of the statements. Their errors matter only if an account remains.
	var skipped error
	err = c.run(ctx, statements, func(err error) bool {
		if !alreadyGone(err) {
			return false
		}
		skipped = err
		return true
	})
	if err != nil || skipped == nil {
		return true, err
	}
	if hosts, err = c.hosts(ctx); err != nil || len(hosts) == 0 {
		return true, err
	}
	return true, skipped
}

// cleanUp runs the revocation statements of a user that has no account. They may drop more than that: an account with a
// derived name, or a schema that an interrupted attempt left. A refusal is expected, and does not keep the lease.
func (c *session) cleanUp(ctx context.Context, statements []string) error {
	if len(statements) == 0 {
		return nil
	}
	err := c.run(ctx, statements, alreadyGone)
	_, malformed := errors.AsType[*dbms.Failure](err)
	if n := errorNumber(err); malformed || n != 0 && !interrupted(n) {
		c.stateful = true // a transaction may be open
		return nil
	}
	return err
}

// accounts lists the user's account on each host, with suffix after each. Backticks work under every sql_mode.
func accounts(hosts []string, suffix string) string {
	list := make([]string, len(hosts))
	for i, host := range hosts {
		list[i] = "'{{name}}'@`" + strings.ReplaceAll(host, "`", "``") + "`" + suffix
	}
	return strings.Join(list, ", ")
}

// withSession calls do with a connection of the pool, and returns a *dbms.Failure if it fails. A connection returns to
// the pool only if it holds no lock and no state.
func (s *Server) withSession(ctx context.Context, v dbms.Values, do func(*session) error) error {
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return connectFailure(err)
	}
	defer conn.Close()
	c := &session{conn: conn, values: v}
	err = do(c)
	if err != nil || c.stateful || c.unlock(ctx) != nil {
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // closes it
	}
	if err != nil {
		return c.failure(err)
	}
	return nil
}

// Package mysql connects the database engine to MySQL and MariaDB. Account statements commit one by one, so a failure can
// leave partial changes. Named locks keep a delayed statement from undoing a later one. Errors never contain a password.
//
// https://developer.hashicorp.com/vault/api-docs/secret/databases/mysql-maria
package mysql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Server is a pool of connections. Safe for concurrent use.
type Server struct {
	db       *sql.DB
	accounts *Accounts // a pointer keeps Server comparable
}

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
	return &Server{db, &Accounts{Inferred: true}}, nil
}

// WithAccounts returns a Server that shares the pool of s, and whose Create and Drop apply to a user with these accounts.
func (s *Server) WithAccounts(a Accounts) *Server { return &Server{s.db, &a} }

// Close closes idle connections now, and the others when they are released.
func (s *Server) Close() { s.db.Close() }

// Run runs the statements in order. Without any, it only checks the connection.
// Statements that set a password do not start after the deadline of ctx, or while an earlier attempt may still set it.
func (s *Server) Run(ctx context.Context, statements []string, v dbms.Values) error {
	return s.withSession(ctx, v, func(c *session) error {
		if len(statements) == 0 {
			return c.conn.PingContext(ctx)
		}

		if v.Password != "" {
			if err := c.lockRotation(ctx); err != nil {
				return err
			}
			if err := checkDeadline(ctx); err != nil {
				return err
			}
		}

		if slices.Equal(statements, []string{Rotation}) {
			return c.rotateDefault(ctx)
		}
		return c.run(ctx, statements, nil)
	})
}

// Create runs the statements that create the user v.Name, unless one of its accounts exists. If the connection may list
// accounts, that includes accounts on any host. The statements do not start after the deadline of ctx, and a Drop waits for them.
func (s *Server) Create(ctx context.Context, statements []string, v dbms.Values) error {
	started := false // the statements may have left something to revoke
	err := s.withSession(ctx, v, func(c *session) error {
		if err := c.lock(ctx, lockWait); err != nil {
			return err
		}

		l, err := c.findAccounts(ctx, s.accounts.Names)
		if err != nil {
			return err
		}
		if len(l.existing) > 0 {
			return &dbms.Failure{Taken: true, Text: "the database already has a user with this name: add {{random 8}} to username_template"}
		}

		if err := checkDeadline(ctx); err != nil {
			return err
		}
		err = c.run(ctx, statements, nil)

		// The statements may have collided with an account that findAccounts could not see. It must not be revoked as ours.
		mayHaveUnlisted := s.accounts.Incomplete && !l.canList
		mayHaveUnseen := len(l.unknown) > 0 || mayHaveUnlisted
		if mayHaveUnseen && accountExists(err, v.Name) {
			return refusal("the database could not create the user %q, which may already exist: "+
				"add {{random 8}} to username_template, and drop any account that the creation statements left", v.Name)
		}

		accountRejected := slices.Contains([]uint16{errCannotUser, errNoMatchingUser}, errorNumber(err))
		started = c.changed || !accountRejected
		return err
	})

	if f, ok := errors.AsType[*dbms.Failure](err); ok {
		f.NotStarted = !started
	}
	return err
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
	if err := do(c); err != nil {
		c.discard()
		return c.explainFailure(err)
	}

	if c.stateful {
		c.discard()
		return nil
	}
	if err := c.unlock(ctx); err != nil {
		c.discard()
	}
	return nil
}

// discard closes the connection, instead of returning it to the pool. That also releases its lock.
func (c *session) discard() {
	_ = c.conn.Raw(func(any) error { return driver.ErrBadConn })
}

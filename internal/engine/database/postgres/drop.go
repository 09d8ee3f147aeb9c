package postgres

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Drop removes the role called name, with the statements if there are any. It first commits NOLOGIN, so that the role
// cannot log in even if they fail. It fails while the role can log in. If it finds no role, no Create of it is in flight either.
func (s *Server) Drop(ctx context.Context, statements []string, name string) (found bool, err error) {
	canLogIn := false
	err = s.within(ctx, nil, func(c *pgconn.PgConn) error {
		if found, err = lockOut(ctx, c, name); err != nil || !found {
			return err
		}
		if len(statements) == 0 {
			return remove(ctx, c, name)
		}
		if err := transaction(ctx, c, readCommitted, func() error {
			return execAll(ctx, c, statements, strings.NewReplacer("{{name}}", name, "{{username}}", name))
		}); err != nil {
			return err
		}
		result := c.ExecParams(ctx, "SELECT 1 FROM pg_roles WHERE rolname = $1 AND rolcanlogin", [][]byte{[]byte(name)}, nil, nil, nil).Read()
		canLogIn = len(result.Rows) > 0
		return result.Err
	})
	if err == nil && canLogIn {
		err = &dbms.Failure{Text: "the user can still log in after revocation_statements: drop the user in those statements, or let the connection's user run ALTER ROLE ... NOLOGIN"}
	}
	return found, err
}

// remove drops a role and its privileges in the current database. The connection's user gets what the role owns, so that no data is lost.
// https://www.postgresql.org/docs/current/role-removal.html
func remove(ctx context.Context, c *pgconn.PgConn, name string) error {
	role := pgx.Identifier{name}.Sanitize()
	_ = exec(ctx, c, "GRANT "+role+" TO CURRENT_USER") // a superuser or a member does not need it
	err := exec(ctx, c, "REASSIGN OWNED BY "+role+" TO CURRENT_USER; DROP OWNED BY "+role+"; DROP ROLE "+role)
	if !denied(err) {
		return err
	}
	// The connection's user cannot inherit from the role: it is NOINHERIT, or the role is its member.
	// It can still revoke its own grants, and drop a role that owns nothing.
	grants := c.ExecParams(ctx, revocations, [][]byte{[]byte(name)}, nil, nil, nil).Read()
	if grants.Err != nil {
		return grants.Err
	}
	var statements strings.Builder
	for _, row := range grants.Rows {
		statements.Write(row[0])
	}
	return exec(ctx, c, statements.String()+"DROP ROLE "+role)
}

// revocations returns a REVOKE for each object on which the role $1 has privileges. pg_identify_object quotes the names.
const revocations = `SELECT DISTINCT format('REVOKE ALL ON %s %s FROM %I CASCADE;',
	CASE WHEN d.classid = 'pg_class'::regclass THEN 'TABLE' WHEN d.classid = 'pg_proc'::regclass THEN 'ROUTINE' ELSE o.type END, o.identity, r.rolname)
FROM pg_roles r JOIN pg_shdepend d ON d.refobjid = r.oid AND d.deptype = 'a', pg_identify_object(d.classid, d.objid, 0) o
WHERE r.rolname = $1 AND d.dbid IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
	AND d.classid IN ('pg_class'::regclass, 'pg_proc'::regclass, 'pg_namespace'::regclass, 'pg_database'::regclass)`

// readCommitted begins a transaction in which each read sees what was committed before it, whatever isolation the database has by default.
const readCommitted = "BEGIN ISOLATION LEVEL READ COMMITTED" + abortIfIdle

// lockOut keeps the role called name from logging in, if the connection's user may do that, and reports whether the role exists.
func lockOut(ctx context.Context, c *pgconn.PgConn, name string) (found bool, err error) {
	err = transaction(ctx, c, readCommitted, func() error {
		if found, err = exists(ctx, c, name); err == nil && !found { // only now: a user that is there could hold its own fence for ever
			if err = exec(ctx, c, fence(name)); err == nil {
				found, err = exists(ctx, c, name)
			}
		}
		if err != nil || !found {
			return err
		}
		return exec(ctx, c, "ALTER ROLE "+pgx.Identifier{name}.Sanitize()+" NOLOGIN")
	})
	if found && denied(err) { // the statements may call a SECURITY DEFINER function instead
		err = exec(ctx, c, "ROLLBACK")
	}
	return found, err
}

// exists says whether there is a role called name.
func exists(ctx context.Context, c *pgconn.PgConn, name string) (bool, error) {
	rows := c.ExecParams(ctx, "SELECT 1 FROM pg_roles WHERE rolname = $1", [][]byte{[]byte(name)}, nil, nil, nil)
	found := false
	for rows.NextRow() {
		found = true
	}
	_, err := rows.Close()
	return found, err
}

package mysql

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine/database/dbms"
)

// Rotation is the default rotation statement. Run replaces it with one for a single account, because MariaDB can apply
// a statement for several accounts to only some of them.
const Rotation = `ALTER USER '{{name}}'@'<default host>' IDENTIFIED BY '{{password}}'`

// rotationTarget is the account that the default rotation changes.
type rotationTarget struct {
	account   string
	parameter string   // the parameter that replaces the default
	others    []string // the user's other accounts
	visible   bool     // others is complete
}

// ChooseAccount returns the account that a new static role rotates: the one for the host %, as in Vault, or else the user's only one.
func (s *Server) ChooseAccount(ctx context.Context, user string) (chosen string, err error) {
	err = s.withSession(ctx, dbms.Values{Name: user}, func(c *session) error {
		t, err := c.rotationTarget(ctx)
		if chosen = t.account; slices.Contains(append(t.others, t.account), account("%")) && t.visible {
			chosen, err = account("%"), nil
		}
		return err
	})
	return chosen, err
}

// rotationTarget returns the static role's chosen account, or the one that the connection is logged in to. Roles of
// earlier releases have not chosen one, and clients of all their accounts may read the password. So they must have only one.
func (c *session) rotationTarget(ctx context.Context) (rotationTarget, error) {
	t := rotationTarget{account: account("%"), parameter: "rotation_statements"}
	var current string
	if err := c.conn.QueryRowContext(ctx, "SELECT CURRENT_USER()").Scan(&current); err != nil {
		return t, err
	}
	accounts, visible, err := c.listAccounts(ctx)
	if err != nil {
		return t, err
	}
	var unused []string
	if c.values.Account != "" {
		t.account, unused = c.values.Account, accounts
	} else if host, own := strings.CutPrefix(current, c.values.Name+"@"); own && !strings.Contains(host, "@") {
		t.account, t.parameter = account(host), "root_rotation_statements"
		unused = []string{account("localhost"), account("127.0.0.1"), account("::1")} // other nodes connect from other hosts
	} else if len(accounts) > 0 {
		t.account = accounts[0]
	} else if visible {
		return t, refusal("the database has no user with this name")
	}
	t.others, t.visible = without(accounts, []string{t.account}), visible
	if len(without(t.others, unused)) > 0 { // a client of another account would get a password that does not work
		return t, refusal("the user has several accounts (%s): %s", c.describe(accounts...), t.advice())
	}
	return t, nil
}

func (t rotationTarget) advice() string {
	return fmt.Sprintf("name the accounts to rotate in %s, such as ALTER USER %s IDENTIFIED BY '{{password}}'", t.parameter, strings.ReplaceAll(t.account, "`", "'"))
}

// rotateDefault runs the default rotation.
func (c *session) rotateDefault(ctx context.Context) error {
	t, err := c.rotationTarget(ctx)
	if err != nil {
		return err
	}
	err = c.run(ctx, []string{"ALTER USER " + t.account + " IDENTIFIED BY '{{password}}'"}, nil)
	if errorNumber(err) == errCannotUser {
		return refusal("the database has no account %s, or cannot change it (error %d). Check the username and the password policy, or %s", c.describe(t.account), errCannotUser, t.advice())
	}
	return err
}

// RotationWarnings says which accounts of the user the default rotation leaves unchanged, or may leave unchanged.
func (s *Server) RotationWarnings(ctx context.Context, v dbms.Values) (warnings []string, err error) {
	err = s.withSession(ctx, v, func(c *session) error {
		t, err := c.rotationTarget(ctx)
		switch {
		case err != nil:
			return err
		case !t.visible:
			warnings = []string{fmt.Sprintf("Only the account %s is rotated. If the user has accounts for other hosts, they keep their passwords. To remove this warning, %s.", c.describe(t.account), t.advice())}
		case len(t.others) > 0:
			warnings = []string{fmt.Sprintf("Only the account %s is rotated, not %s. To remove this warning, %s.", c.describe(t.account), c.describe(t.others...), t.advice())}
		}
		return nil
	})
	return warnings, err
}

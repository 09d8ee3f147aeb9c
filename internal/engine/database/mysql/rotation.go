package mysql

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Rotation is the default rotation statement. Run replaces it with one statement for each account, because MariaDB can
// apply a statement for several accounts to only some of them.
const Rotation = `ALTER USER '{{name}}'@'<default host>' IDENTIFIED BY '{{password}}'`

const grantListing = "grant the connection's user SELECT (User, Host) ON mysql.user"

var currentUser = regexp.MustCompile(`(?i)\bCURRENT_USER\b|\bUSER\s*\(`)

// ChooseAccounts returns the accounts for a static role's default rotation: one or, if all is set, every account of the
// user that the server can alter.
func (s *Server) ChooseAccounts(ctx context.Context, user string, all bool) (chosen []string, err error) {
	err = s.withSession(ctx, dbms.Values{Name: user}, func(c *session) error {
		chosen, err = c.chooseAccounts(ctx, all, "rotation_statements")
		return err
	})
	return chosen, err
}

// RemainingAccounts returns the user's accounts, except those that the server reports as missing.
func (s *Server) RemainingAccounts(ctx context.Context, user string, accounts []string) (remaining []string, err error) {
	err = s.withSession(ctx, dbms.Values{Name: user}, func(c *session) error {
		remaining, err = c.alterableAccounts(ctx, accounts)
		return err
	})
	return remaining, err
}

// chooseAccounts returns every account if all is set. Otherwise it picks the one for host %, as Vault does, or the only one.
func (c *session) chooseAccounts(ctx context.Context, all bool, parameter string) ([]string, error) {
	listed, canList, err := c.listAccounts(ctx)
	if err != nil {
		return nil, err
	}
	switch {
	case !canList && all:
		return nil, refusal("the role rotates all accounts of its user, and the connection may not list them: %s for one rotation, or %s",
			grantListing, rotationAdvice(parameter, ""))
	case !canList:
		listed = []string{AnyHost}
	case len(listed) == 0:
		return nil, refusal("the database has no user with this name")
	}

	accounts, err := c.alterableAccounts(ctx, listed)
	if err != nil {
		return nil, err
	}
	switch {
	case len(accounts) == 0 && canList:
		return nil, refusal("the database ignores %s, as it does for host names with skip-name-resolve: "+
			"create an account for an IP address",
			c.describe(listed...))
	case len(accounts) == 0:
		return nil, refusal("the database has no account %s: check the username, %s, or %s",
			c.describe(AnyHost), grantListing, rotationAdvice(parameter, ""))
	case all || len(accounts) == 1:
		return accounts, nil
	case slices.Contains(accounts, AnyHost):
		return []string{AnyHost}, nil
	}
	return nil, refusal("the user has several accounts (%s): %s", c.describe(accounts...), rotationAdvice(parameter, accounts[0]))
}

// alterableAccounts drops the accounts that the server reports as missing, including those that skip-name-resolve disables.
func (c *session) alterableAccounts(ctx context.Context, accounts []string) (kept []string, err error) {
	for _, name := range accounts {
		switch err := c.alterUser(ctx, name); {
		case err == nil || cannotProbe(err):
			kept = append(kept, name)
		case errorNumber(err) == errCannotUser, errorNumber(err) == errNoMatchingUser: // missing or disabled
		default:
			return nil, err
		}
	}
	return kept, nil
}

// ownAccount returns the account that the connection is logged in to, or "" if that belongs to another user.
func (c *session) ownAccount(ctx context.Context) (string, error) {
	var current string
	err := c.conn.QueryRowContext(ctx, "SELECT CURRENT_USER()").Scan(&current)
	if host, own := strings.CutPrefix(current, c.values.Name+"@"); own && !strings.Contains(host, "@") {
		return account(host), err
	}
	return "", err
}

// rotationTargets returns the accounts that the default rotation changes: the static role's, or else the connection's own.
// parameter names the setting that overrides the default.
func (c *session) rotationTargets(ctx context.Context) (accounts []string, parameter string, err error) {
	if len(c.values.Accounts) > 0 {
		return c.values.Accounts, "rotation_statements", nil
	}

	parameter = "root_rotation_statements"
	own, err := c.ownAccount(ctx)
	if err != nil {
		return []string{own}, parameter, err
	}
	if own == AnyHost {
		return []string{own}, parameter, nil
	}
	if own == "" {
		accounts, err = c.chooseAccounts(ctx, false, parameter)
		return accounts, parameter, err
	}

	listed, _, err := c.listAccounts(ctx)
	if err != nil {
		return nil, parameter, err
	}
	ownAndLoopback := []string{own, account("localhost"), account("127.0.0.1"), account("::1")}
	remote, err := c.alterableAccounts(ctx, without(listed, ownAndLoopback))
	if err != nil {
		return []string{own}, parameter, err
	}
	if len(remote) > 0 {
		return []string{own}, parameter, refusal("this node logs in to %s, and other nodes that log in to %s would be locked out: %s",
			c.describe(own), c.describe(remote...), rotationAdvice(parameter, own))
	}
	return []string{own}, parameter, nil
}

// rotationAdvice says how to replace the default rotation. example is an account that exists, or "".
func rotationAdvice(parameter, example string) string {
	if example == "" {
		example = account("<host>")
	}
	return fmt.Sprintf("name the accounts to rotate in %s, such as ALTER USER %s IDENTIFIED BY '{{password}}'",
		parameter, strings.ReplaceAll(example, "`", "'"))
}

func (c *session) rotateDefault(ctx context.Context) error {
	accounts, parameter, err := c.rotationTargets(ctx)
	if err != nil {
		return err
	}

	for _, name := range accounts {
		err := c.run(ctx, []string{"ALTER USER " + name + " IDENTIFIED BY '{{password}}'"}, nil)
		if errorNumber(err) == errCannotUser {
			return refusal("the database cannot change the account %s (error %d). Check the password policy, or %s",
				c.describe(name), errCannotUser, rotationAdvice(parameter, ""))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckRootRotation fails if the statements clearly change only accounts that the connection does not log in to.
// The engine would discard the new password, because a login with it would fail.
func (s *Server) CheckRootRotation(ctx context.Context, texts []string, user string) error {
	var named []string
	for _, text := range texts {
		statements, indirect := parseStatements([]string{strings.ReplaceAll(text, "'"+user+"'", "'{{name}}'")})
		if indirect {
			return nil
		}

		for _, st := range statements {
			if !st.hasPassword {
				continue
			}
			accounts := st.accounts()
			mayChangeOwnAccount := !st.simple() || len(accounts) == 0 || currentUser.MatchString(st.text)
			if mayChangeOwnAccount {
				return nil
			}
			named = union(named, accounts)
		}
	}
	if len(named) == 0 {
		return nil
	}

	return s.withSession(ctx, dbms.Values{Name: user}, func(c *session) error {
		own, err := c.ownAccount(ctx)
		if err != nil {
			return err
		}
		if own == "" || slices.Contains(named, own) {
			return nil
		}
		return refusal("the statements change %s, but the connection logs in to %s: %s",
			c.describe(named...), c.describe(own), rotationAdvice("root_rotation_statements", own))
	})
}

// RotationWarnings says which accounts of the user the default rotation leaves unchanged, or may leave unchanged.
func (s *Server) RotationWarnings(ctx context.Context, v dbms.Values) (warnings []string, err error) {
	err = s.withSession(ctx, v, func(c *session) error {
		rotated, parameter, err := c.rotationTargets(ctx)
		if err != nil {
			return err
		}

		listed, canList, err := c.listAccounts(ctx)
		remedy := rotationAdvice(parameter, rotated[0])
		summary := "Only the account " + c.describe(rotated...) + " is rotated"
		if len(rotated) > 1 {
			summary = "Only the accounts " + c.describe(rotated...) + " are rotated"
		}

		if others := without(listed, rotated); len(others) > 0 {
			warnings = []string{fmt.Sprintf("%s, not %s. To remove this warning, %s.", summary, c.describe(others...), remedy)}
		} else if !canList && !slices.Equal(rotated, []string{AnyHost}) { // Vault rotates that one without a warning
			warnings = []string{fmt.Sprintf("%s. If the user has accounts for other hosts, they keep their passwords. "+
				"To remove this warning, %s.", summary, remedy)}
		}
		return err
	})
	return warnings, err
}

// Package redis manages the ACL users of Redis and Valkey for the database engine.
//
// Redis neither persists nor replicates users automatically. So every change is followed by a save, and a server
// with replicas is rejected unless single_node is set. Passwords are set as hashes, and no error contains one.
//
// https://developer.hashicorp.com/vault/api-docs/secret/databases/redis
package redis

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Rotation and Renewal name what Run does. Redis has no statements for either, so Run never reads them.
const (
	Rotation = "ACL SETUSER"
	Renewal  = "ACL GETUSER"
)

// Template is the default username_template, and MaxName the longest name in bytes.
const (
	Template = `{{ printf "v_%s_%s_%s_%s" (.DisplayName | truncate 32) (.RoleName | truncate 32) (random 20) (unix_time) | uppercase }}`
	MaxName  = 256
)

// Run sets the password if v has one. If v has an expiration, Run checks that the user exists, so that a lease
// is not renewed after a restart has lost its user. Otherwise it only logs in.
func (s *Server) Run(ctx context.Context, _ []string, v dbms.Values) error {
	switch {
	case v.Password != "":
		return s.connect(ctx, clientName(v.Name), func(c *session) error { return c.setPassword(v) })
	case !v.Expiration.IsZero():
		return s.connect(ctx, defaultClient, func(c *session) error {
			_, err := c.passwordRules(v.Name)
			return c.ignoreDenial(err)
		})
	}
	return s.connect(ctx, defaultClient, func(*session) error { return nil })
}

// Create creates the user v.Name with the ACL rules in statements, unless it exists. It sends nothing after the deadline of ctx.
func (s *Server) Create(ctx context.Context, statements []string, v dbms.Values) error {
	rules, err := ParseRules(statements)
	if err != nil {
		return &dbms.Failure{Text: err.Error()}
	}
	if s.settings.Redis.Persistence == PersistRewrite && strings.ContainsAny(strings.Join(rules, ""), `"'`) {
		return &dbms.Failure{NotStarted: true, Text: "a rule in creation_statements contains a quote, " +
			"which would make the database's configuration file unreadable after CONFIG REWRITE: " +
			"remove the quote, or use an ACL file and persistence_mode=aclfile"}
	}

	return s.connect(ctx, clientName(v.Name), func(c *session) error {
		user, err := c.runCommand("ACL GETUSER", v.Name)
		if err := c.ignoreDenial(err); err != nil {
			return err
		}
		if user != nil { // ACL SETUSER would merge the two
			return &dbms.Failure{Text: "the database already has a user with this name: request credentials again", Taken: true}
		}
		if _, err := c.checkTopology(); err != nil {
			return err
		}

		args := slices.Concat([]string{v.Name, "on"}, rules, onlyPassword(v.Password))
		if _, err := c.runCommand("ACL SETUSER", args...); err != nil {
			return err
		}
		_, err = c.save()
		return err
	})
}

// Drop deletes the user, which also closes its connections. It saves even if the user is gone,
// because an earlier attempt may have deleted it without saving.
func (s *Server) Drop(ctx context.Context, _ []string, name string) (found bool, err error) {
	err = s.connect(ctx, defaultClient, func(c *session) error {
		deleted, err := c.runCommand("ACL DELUSER", name)
		if err != nil {
			return err
		}

		if deleted == int64(0) { // its creation may be in flight
			if err := c.fence(name); err != nil {
				return err
			}
			deleted, err = c.runCommand("ACL DELUSER", name)
			if err != nil {
				return err
			}
		}
		found = deleted != int64(0)

		if _, err := c.save(); err != nil {
			return &dbms.Failure{
				Text:  "the deletion was not saved to disk, so the user would reappear after a restart: " + err.Error(),
				Doubt: true,
			}
		}
		return nil
	})
	return found, err
}

// setPassword replaces all passwords of an existing user, and keeps its rules.
func (c *session) setPassword(v dbms.Values) error {
	if err := c.fence(v.Name); err != nil {
		return err
	}
	if _, err := c.checkTopology(); err != nil {
		return err
	}

	oldRules, err := c.passwordRules(v.Name)
	if err != nil {
		return err
	}
	if _, err := c.save(); err != nil { // leave the password alone if the new one could not be saved
		return err
	}

	// There is no command that changes a user only if it exists. The server runs these two back to back.
	if err := c.conn.Send("ACL", "GETUSER", v.Name); err != nil {
		return commandFailure("ACL GETUSER", err)
	}
	replies, err := c.runPipeline("ACL SETUSER", append([]string{v.Name}, onlyPassword(v.Password)...)...)
	if err != nil {
		return err
	}
	if replies[0] == nil { // deleted since the check, so ACL SETUSER has created a disabled user
		if _, err := c.runCommand("ACL DELUSER", v.Name); err != nil {
			return err
		}
		return missingUser(v.Name)
	}

	if _, err := c.save(); err != nil {
		// Clients get the old password until a retry succeeds, so put it back. If that fails too, the retry repairs it.
		_, _ = c.runCommand("ACL SETUSER", append([]string{v.Name, "resetpass"}, oldRules...)...)
		return err
	}
	return nil
}

// passwordRules returns the ACL rules that describe the passwords of a user. It fails if the user does not exist.
func (c *session) passwordRules(name string) ([]string, error) {
	reply, err := c.runCommand("ACL GETUSER", name)
	if err != nil {
		return nil, err
	}
	if reply == nil {
		return nil, missingUser(name)
	}

	if slices.Contains(stringList(replyField(reply, "flags")), "nopass") {
		return []string{"nopass"}, nil
	}
	var rules []string
	for _, hash := range stringList(replyField(reply, "passwords")) {
		rules = append(rules, "#"+hash)
	}
	return rules, nil
}

func missingUser(name string) error {
	return &dbms.Failure{Text: fmt.Sprintf("the database has no user %q: "+
		"the user was never created, was deleted, or was lost in a restart or failover", name)}
}

// onlyPassword returns the ACL rules that make password a user's only one. They also clear nopass.
func onlyPassword(password dbms.Secret) []string {
	return []string{"resetpass", fmt.Sprintf("#%x", sha256.Sum256([]byte(password)))}
}

// defaultClient is the client name of connections that neither create a user nor set a password.
const defaultClient = "strongroom"

// clientName is the client name of a connection that creates the user or sets its password.
func clientName(user string) string {
	sum := sha256.Sum256([]byte(user))
	return fmt.Sprintf("%s-%x", defaultClient, sum[:16])
}

// fence closes all other connections that modify the user. Each sets its client name before it sends a change,
// so no earlier change can take effect after fence returns.
func (c *session) fence(user string) error {
	reply, err := c.runCommand("CLIENT LIST", "TYPE", "normal")
	if err != nil {
		return c.ignoreDenial(err)
	}

	name := " name=" + clientName(user) + " "
	for line := range strings.Lines(stringOf(reply)) {
		if !strings.Contains(line, name) {
			continue
		}
		id, _, _ := strings.Cut(strings.TrimPrefix(line, "id="), " ")
		if _, err := c.runCommand("CLIENT KILL", "ID", id, "SKIPME", "yes"); err != nil {
			return c.ignoreDenial(err)
		}
	}
	return nil
}

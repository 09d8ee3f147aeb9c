package redis

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// The values of persistence_mode.
const (
	PersistAuto    = "auto"    // ACL SAVE if the server has an ACL file; the default
	PersistACLFile = "aclfile" // ACL SAVE, which must succeed
	PersistRewrite = "rewrite" // ACL SAVE if the server has an ACL file, and CONFIG REWRITE otherwise
	PersistNone    = "none"
)

const (
	unsavedWarning = "the database does not save its users to disk: " +
		"after a restart, dynamic users are lost and rotated passwords revert. " +
		"Configure an aclfile on the database, or set persistence_mode=rewrite"
	skippedWarning = "the connection's user may not run all of ACL GETUSER, ACL SAVE, CLIENT LIST, CLIENT KILL and ROLE. " +
		"So the server may not save users to disk, or notice replicas, existing users and delayed commands: grant that user +@admin"
	saveAdvice = "; let the database write its users to disk, " +
		"or set persistence_mode=none if you accept losing all changes to users on a restart"
)

// Check saves the server's users, and reports what a restart or a failover would lose.
// It fails if the settings do not accept the server's topology, or if saving fails.
func (s *Server) Check(ctx context.Context) (d dbms.Durability, err error) {
	err = s.connect(ctx, defaultClient, func(c *session) error {
		topology, err := c.checkTopology()
		if err != nil {
			return err
		}
		if topology != "" {
			d.Warnings = append(d.Warnings, "the database "+topology+": users are created, changed and deleted on this database node only")
		}

		if err := c.fence(""); err != nil { // few revocations need this permission, so test it now
			return err
		}
		_, err = c.runCommand("ACL GETUSER", s.settings.Username)
		if err := c.ignoreDenial(err); err != nil {
			return err
		}

		saved, err := c.save()
		if c.skipped {
			d.Warnings = append(d.Warnings, skippedWarning)
		}
		if !saved {
			d.Warnings = append(d.Warnings, unsavedWarning)
		}
		if !saved && c.settings.Persistence != PersistNone {
			d.RootRisk = "the database has no ACL file, or the connection's user may not run ACL SAVE. " +
				"A restart would restore the old password, and this connection could no longer log in. " +
				"Configure an aclfile, set persistence_mode=rewrite, or accept the risk with persistence_mode=none"
		}
		return err
	})
	return d, err
}

// Save saves the server's users according to persistence_mode.
func (s *Server) Save(ctx context.Context) error {
	return s.connect(ctx, defaultClient, func(c *session) error {
		_, err := c.save()
		return err
	})
}

// MaySave reports whether an ACL SAVE has ever been permitted. The ACL file may then contain our users,
// so a later denial must fail the change.
func (s *Server) MaySave() bool { return s.maySave.Load() }

// save marks its failures as in doubt, because the file may have been replaced anyway.
func (c *session) save() (saved bool, err error) {
	mode := c.settings.Persistence
	if mode == PersistNone {
		return false, nil
	}

	_, err = c.runCommand("ACL SAVE")
	permitted := err == nil || errors.Is(err, errNoACLFile)
	if permitted {
		c.maySave.Store(true)
	}

	isAuto := mode == "" || mode == PersistAuto
	neverPermitted := c.settings.SaveOptional && !c.maySave.Load()
	if isDenied(err) && isAuto && neverPermitted {
		return false, c.ignoreDenial(err)
	}

	if errors.Is(err, errNoACLFile) && mode != PersistACLFile {
		if mode != PersistRewrite {
			return false, nil
		}
		_, err = c.runCommand("CONFIG REWRITE")
	}

	if f, ok := errors.AsType[*dbms.Failure](err); ok && !f.Doubt { // the database responded, so the advice applies
		return false, &dbms.Failure{Text: f.Text + saveAdvice, Doubt: true}
	}
	return err == nil, err
}

// checkTopology describes a server that is clustered, a sentinel or replicated, and returns "" for a standalone one.
// It rejects such a server unless single_node is set, because other nodes would not get the users.
func (c *session) checkTopology() (string, error) {
	reply, err := c.runCommand("ROLE")
	if err := c.ignoreDenial(err); err != nil {
		return "", err
	}

	role, _ := reply.([]any) // of a primary: "master", the offset, the replicas
	topology := ""
	switch {
	case stringOf(replyField(c.hello, "mode")) != "standalone":
		topology = "runs in cluster or sentinel mode"
	case stringOf(replyField(c.hello, "role")) != "master":
		topology = "is a replica"
	case len(role) == 3:
		if replicas, _ := role[2].([]any); len(replicas) > 0 {
			topology = "has replicas"
		}
	}

	if topology != "" && !c.settings.SingleNode {
		return "", &dbms.Failure{Text: "the database " + topology + ", but ACL users are not replicated between nodes: " +
			"set single_node=true to manage users on this database node only"}
	}
	return topology, nil
}

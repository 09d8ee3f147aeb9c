package database

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// oldStatic is a static role as the old server stores it. Durations are in nanoseconds.
type oldStatic struct {
	name   string
	plugin string // the plugin of the role's connection; set only if that connection was not imported
	mountimport.Record

	account struct {
		Username    string        `json:"username"`
		Password    string        `json:"password"`
		SelfManaged string        `json:"self_managed_password"`
		Last        time.Time     `json:"last_vault_rotation"`
		Next        time.Time     `json:"next_vault_rotation"`
		Period      time.Duration `json:"rotation_period"`
		Cron        string        `json:"rotation_schedule"`
		Window      time.Duration `json:"rotation_window"`
	}
}

// importStaticRoles imports a role and its password even if its connection was not imported,
// provided that the connection allows the role and uses a built-in plugin.
func importStaticRoles(ctx context.Context, from mountimport.Source, into mountimport.Target, refused map[string]*connection) error {
	var all []*oldStatic
	if err := mountimport.EachRecord(ctx, from, "static-role/", func(name string, r mountimport.Record) error {
		old := &oldStatic{name: name, Record: convertCredentialType(r)}
		if err := json.Unmarshal(r["static_account"], &old.account); err != nil {
			return mountimport.Malformed("the stored static role %s", name)
		}

		const advice = ": read the role's credentials on the old server before you switch to this server"
		path := "static-roles/" + name
		refusedConn := refused[r.Text("db_name")]
		if refusedConn != nil {
			isBuiltin := kinds()[refusedConn.Plugin].open != nil
			if !isBuiltin || !refusedConn.allows(name) {
				into.ReportLoss(path, "not imported, because its connection was not imported"+advice)
				return nil
			}
		}

		usesPassword := old.IsBlank("credential_type") || old.Text("credential_type") == "password"
		if !usesPassword || old.account.SelfManaged != "" {
			into.ReportLoss(path, "not imported, because the role is self-managed or its credential is not a password"+advice)
			return nil
		}

		if refusedConn != nil {
			into.Alert(path, "imported with its password. "+
				"The role's connection was not imported, so the password is not rotated until you write that connection")
			old.plugin = refusedConn.Plugin
		}
		all = append(all, old)
		return nil
	}); err != nil {
		return err
	}

	// Only one static role may manage a user. The most recently rotated role has the valid password, so it goes first.
	slices.SortStableFunc(all, func(a, b *oldStatic) int { return b.account.Last.Compare(a.account.Last) })
	for _, old := range all {
		if err := into.Do(ctx, func(ctx context.Context, req *engine.Request) error { return old.store(ctx, req, into) }); err != nil {
			return err
		}
	}
	return nil
}

// store keeps the role's password and next rotation time. An overdue rotation runs as soon as the mount is active.
func (old *oldStatic) store(ctx context.Context, req *engine.Request, into mountimport.Target) error {
	a := old.account
	s := &static{name: old.name, Connection: old.Text("db_name"), Username: a.Username, Password: a.Password}
	s.Schedule = schedule{Period: int64(a.Period / time.Second), Cron: a.Cron, Window: int64(a.Window / time.Second)}
	usesPeriod := a.Cron == "" && a.Period >= rotation.MinPeriod
	if _, err := parseCron(a.Cron); err != nil && !usesPeriod {
		period := max(a.Next.Sub(a.Last), 24*time.Hour) // the schedule's current interval, but at least a day
		s.Schedule = schedule{Period: int64(period / time.Second)}
		into.ReportLoss("static-roles/"+old.name, "the value of rotation_schedule is not supported, "+
			"so the role was imported with a rotation_period instead: write a new rotation_schedule to the role")
	}

	var statements struct {
		Rotation []string `json:"rotation"`
	}
	_ = json.Unmarshal(old.Record["statements"], &statements) // the value may be missing or null
	c, err := loadConnection(ctx, req.Storage, s.Connection)
	if err != nil {
		return err
	}
	plugin := old.plugin
	if c != nil {
		plugin = c.Plugin
	}
	s.Rotation = importedRotation(plugin, statements.Rotation)

	var config struct {
		Policy string `json:"password_policy"`
	}
	_ = json.Unmarshal(old.Record["credential_config"], &config) // the value may be null
	s.PasswordPolicy = config.Policy

	err = s.keep(ctx, req)
	if _, isDuplicate := errors.AsType[*engine.Error](err); isDuplicate {
		into.ReportLoss("static-roles/"+old.name, duplicateReason(plugin))
		return nil
	}
	if err != nil {
		return err
	}

	if !a.Last.IsZero() {
		s.Rotated = a.Last.UnixMilli()
	}
	s.Planned = a.Next.Unix()
	if s.Planned <= 0 { // older servers do not store the next rotation time
		lastRotation := cmp.Or(s.Rotated, time.Now().UnixMilli())
		s.Planned = s.Schedule.next(time.UnixMilli(lastRotation))
	}
	return s.save(req, s.Planned)
}

// duplicateReason explains why a second static role for the same username is not imported. In MySQL, two accounts
// can share a username, so the second role may manage a different account.
func duplicateReason(plugin string) string {
	if paramsOf(plugin) == (mysqlParams{}) {
		return "not imported, because another static role has the same connection and username. " +
			"If this role manages a different MySQL account (same user, different host), " +
			"read the role's credentials on the old server before you switch to this server. " +
			"Then recreate the role on a separate connection"
	}
	return "not imported: another static role rotated the same user's password more recently. Read that role's credentials instead"
}

// oldRotation is an entry in the old server's write-ahead log. It records a new password, which may already be set in the database.
type oldRotation struct {
	created int64

	Role     string    `json:"role_name"`
	Username string    `json:"username"` // the tag also matches "UserName", the key in entries for a root password rotation
	Password string    `json:"new_password"`
	Last     time.Time `json:"last_vault_rotation"`

	Connection  string `json:"ConnectionName"`
	NewPassword string `json:"NewPassword"`
	OldPassword string `json:"OldPassword"`
}

// importRotations resumes the latest unfinished rotation of each static role and connection.
func importRotations(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	var all []*oldRotation
	if err := mountimport.EachRecord(ctx, from, "wal/", func(id string, r mountimport.Record) error {
		old := &oldRotation{}
		dataErr := json.Unmarshal(r["data"], old)
		timeErr := json.Unmarshal(r["created_at"], &old.created)
		hasTarget := old.Role != "" || old.Connection != ""
		if dataErr != nil || timeErr != nil || !hasTarget {
			return from.MarkUnread("wal/" + id)
		}
		all = append(all, old)
		return nil
	}); err != nil {
		return err
	}

	slices.SortStableFunc(all, func(a, b *oldRotation) int { return cmp.Compare(a.created, b.created) })
	for _, old := range all {
		resume := old.resumeStatic
		if old.Connection != "" {
			resume = old.resumeRoot
		}
		if err := into.Do(ctx, resume); err != nil {
			return err
		}
	}
	return nil
}

func (old *oldRotation) resumeStatic(ctx context.Context, req *engine.Request) error {
	s, err := loadStatic(ctx, req.Storage, old.Role)
	if err != nil {
		return err
	}
	if s == nil || s.Username != old.Username {
		return nil
	}

	hasNewPassword := old.Password != "" && old.Password != s.Password
	rotatedSince := s.Rotated > max(old.Last.UnixMilli(), 0) // "never" is 0 in Rotated, but negative in Last
	if !hasNewPassword || rotatedSince {
		return nil
	}

	s.Pending = old.Password
	s.Doubt = 1 // the old server's attempt has an unknown outcome
	return s.save(req, time.Now().Unix())
}

func (old *oldRotation) resumeRoot(ctx context.Context, req *engine.Request) error {
	c, err := loadConnection(ctx, req.Storage, old.Connection)
	if err != nil {
		return err
	}

	sameLogin := c != nil && c.Username == old.Username && c.Password == old.OldPassword
	if !sameLogin || old.NewPassword == "" {
		return nil
	}

	c.Root.Pending = old.NewPassword
	return c.later(req, time.Now())
}

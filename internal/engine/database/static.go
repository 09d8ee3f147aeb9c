package database

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/database/mysql"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	staticPrefix = "static/"
	keptPrefix   = "kept/"
)

// static is the stored record of a static role: a user of the database whose password
// the engine keeps and changes.
type static struct {
	name string

	Connection string   `json:"connection"`
	Username   string   `json:"username"`
	Rotation   []string `json:"rotation,omitempty"`
	Accounts   []string `json:"accounts,omitempty"` // of MySQL; see chooseAccounts
	Schedule   schedule `json:"schedule"`
	credentialConfig
	// Password is what was set last; Pending what is being set, which is here before
	// it is in the database ("": none). Doubt is how many attempts at that have an end
	// that is not known: it may be there already.
	Password string `json:"password,omitempty"`
	Pending  string `json:"pending,omitempty"`
	Doubt    int    `json:"doubt,omitempty"`
	// Applied: the database has Pending, so clients get it, although the rotation is unfinished.
	Applied bool `json:"applied,omitempty"`
	// Probed: no password logged in at the last check.
	Probed bool `json:"probed,omitempty"`
	// Earlier are pending passwords that were replaced while in doubt. They stay stored until a rotation succeeds.
	Earlier []string `json:"earlier,omitempty"`
	// Watch checks Password while an attempt that got no response may still apply.
	Watch rotation.Watch `json:"watch,omitzero"`

	Rotated int64 `json:"rotated,omitempty"` // when Password was set; Unix, in milliseconds
	Planned int64 `json:"planned"`           // when the next rotation is due; Unix
	Next    int64 `json:"next"`              // that, or when it is tried again: its place in the queue; Unix
	Tries   int   `json:"tries,omitempty"`   // that failed
}

func (b *backend) staticRoutes() []engine.Route {
	named := name("Name of the static role.")
	fields := append([]engine.Field{named,
		{Name: "db_name", Help: "Connection to the user's database."},
		{Name: "username", Help: "Existing database user whose password is rotated."},
		{Name: "rotation_period", Type: engine.Duration, Help: "Time between password rotations. The minimum is 5 seconds. It removes rotation_schedule and rotation_window."},
		{Name: "rotation_schedule", Help: "A cron schedule, such as 0 3 * * SAT, to use instead of rotation_period. The schedule is in UTC, unless it starts with CRON_TZ=ZONE."},
		{Name: "rotation_window", Type: engine.Duration, Help: "How long after its scheduled time a rotation may still run. The minimum is an hour. 0 sets no limit."},
		{Name: "rotation_statements", Type: engine.Any, Help: "Statements that change the password. They can use {{name}} and {{password}}."},
	}, credentialFields()...)
	return []engine.Route{
		{Path: "static-roles", Help: "List the static roles.", Fields: listFields(), Answers: lists(), List: list(staticPrefix)},
		{Path: "static-roles/{name}", Help: "A static role, which stores and rotates the password of an existing database user.", Fields: fields, Answers: one(StaticRole{}), Exists: exists(staticPrefix), External: true,
			Read: readStatic, Write: b.writeStatic, Delete: deleteStatic},
		{Path: "static-creds/{name}", Help: "Read a static role's username and current password.", Fields: []engine.Field{named}, Answers: engine.Answers{engine.Read: StaticCredentials{}}, Read: staticCreds},
		{Path: "rotate-role/{name}", Help: "Rotate the password of a static role now.", Fields: []engine.Field{named}, Answers: done(), External: true, Write: b.rotateRole},
	}
}

func loadStatic(ctx context.Context, v storage.View, name string) (*static, error) {
	s := &static{name: name}
	if found, err := storage.GetJSON(ctx, v, staticPrefix+name, s); err != nil || !found {
		return nil, err
	}
	return s, nil
}

// save stores s, with its next rotation at next.
func (s *static) save(req *engine.Request, next int64) error {
	if s.Next != 0 {
		req.Work.Remove(s.Next, staticWork+s.name)
	}
	s.Next = next
	req.Work.Add(next, staticWork+s.name)
	return storage.PutJSON(req.Storage, staticPrefix+s.name, s)
}

// times are when the password is changed, and was last.
func (s *static) times() Rotation {
	r := Rotation{Period: s.Schedule.Period, Schedule: s.Schedule.Cron, Window: s.Schedule.Window}
	if s.Rotated != 0 {
		last := time.UnixMilli(s.Rotated).UTC()
		r.Last = &last
	}
	return r
}

func readStatic(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := loadStatic(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: StaticRole{s.Connection, s.Username, texts(s.Rotation), "password", s.credentialConfig, s.times()}}, nil
}

func staticCreds(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := loadStatic(ctx, req.Storage, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if s == nil {
		return nil, engine.Invalidf("unknown role: %s", req.Data.String("name"))
	}
	c, err := loadConnection(ctx, req.Storage, s.Connection)
	if err != nil {
		return nil, err
	}
	if c != nil && !c.allows(s.name) {
		return nil, c.notAllowed(s.name)
	}
	if s.currentPassword() == "" {
		return nil, engine.Errorf(engine.Unavailable, "the password of the static role %q has not been set yet: try again", s.name)
	}
	ttl := max(s.Planned-time.Now().Unix(), 0)
	resp := &engine.Response{Data: StaticCredentials{Credentials{s.Username, s.currentPassword()}, ttl, s.times()}}
	if s.inDoubt() && s.Tries > 0 {
		resp.Warnings = []string{fmt.Sprintf("a rotation failed and may have applied in part, so this password may not work everywhere: write to rotate-role/%s to retry it and see the error", s.name)}
	} else if s.Tries > 0 {
		resp.Warnings = []string{fmt.Sprintf("the last rotation failed, so this password was not changed: write to rotate-role/%s to retry it and see the error", s.name)}
	}
	return resp, nil
}

// writeStatic stores the settings, and sets the role's first password. It fails until that is set, also when a client retries.
func (b *backend) writeStatic(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	d := req.Data
	release, err := b.locks.Take(ctx, staticWork+d.String("name"))
	if err != nil {
		return nil, err
	}
	defer release()
	first, attempt := false, rotation.Attempt{Manual: true}
	var c *connection
	var s *static
	err = req.Committer.Commit(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		if s, err = loadStatic(ctx, req.Storage, d.String("name")); err != nil {
			return err
		}
		first = s == nil || s.Password == "" && s.Pending != ""
		if s == nil {
			s = &static{name: d.String("name")}
		}
		if err := s.take(ctx, req, d); err != nil {
			return err
		}
		if c, err = loadConnection(ctx, req.Storage, s.Connection); err != nil {
			return err
		}
		if first {
			attempt.Queued = s.Next
			return s.intend(ctx, req)
		}
		if s.Pending != "" { // the rotation that is under way goes on, and ends with the new schedule
			return s.save(req, s.Next)
		}
		s.Planned = s.Schedule.next(s.since())
		return s.save(req, s.Planned)
	})
	if err != nil || !first {
		return nil, err
	}
	if err := b.rotate(ctx, req.Committer, s.name, attempt); err != nil {
		return nil, abandon(ctx, b.logger, req.Committer, s.name, err)
	}
	return b.warnOfOtherAccounts(ctx, req, b.warnOfDurability(ctx, c), c, s.name), nil
}

// abandon deletes a new static role whose first rotation failed with cause, and returns the error for the client.
// The role stays if the database may have its password, which would otherwise be lost.
func abandon(ctx context.Context, logger hclog.Logger, committer engine.Committer, name string, cause error) error {
	stays := false
	err := committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil || s == nil {
			return err
		}
		if stays = s.inDoubt() || s.Password != ""; !stays {
			s.erase(req)
		}
		return nil
	})
	if err != nil {
		logger.Warn("failed to set the password of a static role; the role is kept and the rotation will be retried", "role", name, "error", err)
	}
	if stays && engine.KindOf(cause) == engine.Upstream {
		return engine.Errorf(engine.Upstream, "%v. The database may already have the new password, so the role is kept and the rotation is retried", cause)
	}
	return cause
}

// since is what the time of the next rotation counts from.
func (s *static) since() time.Time {
	if s.Schedule.Cron != "" {
		return time.Now()
	}
	return time.UnixMilli(s.Rotated)
}

// take takes over what d gives, and says what is wrong with it.
func (s *static) take(ctx context.Context, req *engine.Request, d engine.Data) error {
	if err := s.takeCredential(d); err != nil {
		return err
	}
	for name, had := range map[string]*string{"db_name": &s.Connection, "username": &s.Username} {
		if !d.Has(name) {
			continue
		}
		if *had != "" && *had != d.String(name) {
			return engine.Invalidf("cannot update static account %s: to change this field, delete the static role and create it again", name)
		}
		*had = d.String(name)
	}
	switch {
	case s.Connection == "":
		return engine.Invalidf("db_name is a required field")
	case s.Username == "":
		return engine.Invalidf("username is required: specify an existing database user")
	case unquotable(s.Username):
		return engine.Invalidf("username: %s", quotable)
	}
	if err := s.Schedule.take(d); err != nil {
		return err
	}
	c, err := needConnection(ctx, req.Storage, s.Connection)
	if err != nil {
		return err
	}
	if !c.allows(s.name) {
		return c.notAllowed(s.name)
	}
	if s.Username == c.Username {
		return engine.Invalidf("%q is the user that the connection logs in as: use rotate-root/%s to change that user's password", s.Username, c.name)
	}
	if isMySQL(c) && len(s.Rotation) > 0 && len(s.Accounts) == 0 {
		s.Accounts = []string{mysql.AnyHost} // if the statements are removed, it must not pass for an old role, which gets all accounts
	}
	if s.Rotation, err = c.statements(d, "rotation_statements", s.Rotation); err != nil {
		return err
	}
	return s.keep(ctx, req)
}

// keeper says which static role keeps the password of a user: two would each make
// the other's a wrong one.
type keeper struct {
	Role string `json:"role"`
}

// kept is the key of the keeper of the user of s. All who want to be it meet there.
func (s *static) kept() string {
	return fmt.Sprintf("%s%s/%x", keptPrefix, s.Connection, sha256.Sum256([]byte(s.Username)))
}

// keep makes s the keeper of its user, unless another is.
func (s *static) keep(ctx context.Context, req *engine.Request) error {
	var k keeper
	found, err := storage.GetJSON(ctx, req.Storage, s.kept(), &k)
	switch {
	case err != nil:
		return err
	case !found:
		return storage.PutJSON(req.Storage, s.kept(), keeper{s.name})
	case k.Role != s.name:
		return engine.Invalidf("the user %q on the connection %q is already managed by the static role %q: read that role's credentials, or delete that role first", s.Username, s.Connection, k.Role)
	}
	return nil
}

// forget deletes the static role called name, whose user keeps the password it has.
func forget(ctx context.Context, committer engine.Committer, name string) error {
	return committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		s, err := loadStatic(ctx, req.Storage, name)
		if err != nil || s == nil {
			return err
		}
		s.erase(req)
		return nil
	})
}

func (s *static) erase(req *engine.Request) {
	req.Work.Remove(s.Next, staticWork+s.name)
	req.Storage.Delete(staticPrefix + s.name)
	req.Storage.Delete(s.kept())
}

func deleteStatic(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return nil, forget(ctx, req.Committer, req.Data.String("name"))
}

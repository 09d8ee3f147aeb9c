package ldap

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/rotation"
	"github.com/strongroom/strongroom/internal/storage"
)

const rolePrefix = "static/"

// role is a stored static role. Its name is case-insensitive: engine.Name lowercases it. Times are Unix seconds, except Rotated.
type role struct {
	name string

	Username string `json:"username"`
	DN       string `json:"dn,omitempty"`
	Entry    string `json:"entry,omitempty"` // the DN that the directory last returned
	Period   int64  `json:"period"`          // seconds
	Skipped  bool   `json:"skipped,omitempty"`

	Password     engine.Secret `json:"password,omitempty"`
	LastPassword engine.Secret `json:"last_password,omitempty"`
	Pending      engine.Secret `json:"pending,omitempty"` // the directory may already have it
	Probed       bool          `json:"probed,omitempty"`  // a bind with Pending has failed
	// Watch checks Password while a timed-out attempt may still apply.
	Watch rotation.Watch `json:"watch,omitzero"`

	Rotated int64 `json:"rotated,omitempty"` // when Password was set, in milliseconds
	Planned int64 `json:"planned"`           // when the next rotation is due
	Next    int64 `json:"next"`              // the time of its queue item: Planned, or the next retry
	Tries   int   `json:"tries,omitempty"`   // failed attempts
}

// StaticRole is the response of static-role/NAME.
type StaticRole struct {
	Username string    `json:"username"`
	DN       string    `json:"dn"`
	Period   int64     `json:"rotation_period" help:"Seconds."`
	Rotated  time.Time `json:"last_vault_rotation,omitzero"`
}

// StaticCredentials is the response of static-cred/NAME.
type StaticCredentials struct {
	Username     string    `json:"username"`
	DN           string    `json:"dn"`
	Password     string    `json:"password" help:"If the role was created with skip_import_rotation, this is empty until the first rotation."`
	LastPassword string    `json:"last_password" help:"The previous password, which the last rotation replaced."`
	Period       int64     `json:"rotation_period" help:"Seconds."`
	Rotated      time.Time `json:"last_vault_rotation"`
	TTL          int64     `json:"ttl" help:"Seconds until the next rotation."`
}

// loadRole returns nil if there is no such role.
func loadRole(ctx context.Context, req *engine.Request, name string) (*role, error) {
	r := &role{name: name}
	found, err := storage.GetJSON(ctx, req.Storage, rolePrefix+name, r)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, nil
	}
	return r, nil
}

func needRole(ctx context.Context, req *engine.Request, name string) (*role, error) {
	r, err := loadRole(ctx, req, name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, engine.Invalidf("unknown role: %s", name)
	}
	return r, nil
}

// isStored is false for a role that is being created: save gives every role a queue item.
func (r *role) isStored() bool { return r.Next != 0 }

// save stores the role, and moves its queue item to the time next.
func (r *role) save(req *engine.Request, next int64) error {
	if r.isStored() {
		req.Work.Remove(r.Next, rolePrefix+r.name)
	}
	r.Next = next
	req.Work.Add(next, rolePrefix+r.name)
	return storage.PutJSON(req.Storage, rolePrefix+r.name, r)
}

func (r *role) erase(req *engine.Request) {
	req.Work.Remove(r.Next, rolePrefix+r.name)
	for _, key := range append(r.claims(), rolePrefix+r.name) {
		req.Storage.Delete(key)
	}
}

func (r *role) lastRotation() time.Time {
	if r.Rotated == 0 {
		return time.Time{}
	}
	return time.UnixMilli(r.Rotated).UTC()
}

func roleExists(ctx context.Context, req *engine.Request) (bool, error) {
	r, err := loadRole(ctx, req, req.Data.String("name"))
	return r != nil, err
}

func listRoles(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	folder := strings.TrimSuffix(rolePrefix+req.Data.String("name"), "/") + "/"
	names, err := req.Storage.List(ctx, folder, "", 0)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: names}}, nil
}

func readRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := loadRole(ctx, req, req.Data.String("name"))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: StaticRole{Username: r.Username, DN: r.DN, Period: r.Period, Rotated: r.lastRotation()}}, nil
}

func readCredentials(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	r, err := needRole(ctx, req, req.Data.String("name"))
	if err != nil {
		return nil, err
	}

	resp := &engine.Response{Data: StaticCredentials{
		Username:     r.Username,
		DN:           r.DN,
		Password:     string(r.Password),
		LastPassword: string(r.LastPassword),
		Period:       r.Period,
		Rotated:      r.lastRotation(),
		TTL:          max(r.Planned-time.Now().Unix(), 0),
	}}
	if r.Password == "" {
		if !r.Skipped {
			return nil, engine.Errorf(engine.Unavailable, "the first rotation of the static role %q has not finished: try again", r.name)
		}
		resp.Warnings = []string{
			"The password is unknown until the first rotation, because the role was created with skip_import_rotation.",
		}
	}
	return resp, nil
}

func (b *backend) deleteRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name := req.Data.String("name")
	release, err := b.locks.Take(ctx, rolePrefix+name)
	if err != nil {
		return nil, err
	}
	defer release()

	return nil, editRole(ctx, req.Committer, name, func(req *engine.Request, r *role) error {
		r.erase(req)
		return nil
	})
}

// editRole runs edit on the role if it exists, even if ctx is cancelled.
func editRole(ctx context.Context, committer engine.Committer, name string, edit func(req *engine.Request, r *role) error) error {
	return committer.Commit(context.WithoutCancel(ctx), func(ctx context.Context, req *engine.Request) error {
		r, err := loadRole(ctx, req, name)
		if err != nil {
			return err
		}
		if r == nil {
			return nil
		}
		return edit(req, r)
	})
}

func (b *backend) writeRole(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	d := req.Data
	release, err := b.locks.Take(ctx, rolePrefix+d.String("name"))
	if err != nil {
		return nil, err
	}
	defer release()

	var existing *role
	err = editRole(ctx, req.Committer, d.String("name"), func(req *engine.Request, r *role) error {
		existing = r
		return r.update(req, d)
	})
	if err != nil {
		return nil, err
	}
	if existing != nil {
		if existing.Password == "" && !existing.Skipped { // a client retries a failed creation
			return nil, b.rotate(ctx, req.Committer, existing, byRequest)
		}
		return nil, nil
	}

	r, err := newRole(d)
	if err != nil {
		return nil, err
	}
	c, err := currentConfig(ctx, req.Committer)
	if err != nil {
		return nil, err
	}

	skipsByDefault := c.SkipImport && !d.Has("skip_import_rotation")
	r.Skipped = d.Bool("skip_import_rotation") || skipsByDefault
	if r.Skipped {
		return b.createWithoutRotation(ctx, req.Committer, r, c)
	}
	return nil, b.rotate(ctx, req.Committer, r, byRequest)
}

var roleName = regexp.MustCompile(`^\w[\w.-]*(/[\w.-]+)*$`)

func newRole(d engine.Data) (*role, error) {
	r := &role{name: d.String("name"), Username: d.String("username"), DN: d.String("dn")}
	switch {
	case !roleName.MatchString(r.name):
		return nil, engine.Invalidf("a role's name may contain letters, digits, '_', '-', '.' and single slashes. " +
			"It must start with a letter, a digit or '_', and must not end with a slash")
	case r.Username == "":
		return nil, engine.Invalidf("username is required: specify the login name of an existing entry")
	case r.DN != "" && !isDN(r.DN):
		return nil, engine.Invalidf("dn must be a DN, such as uid=app,ou=people,dc=example,dc=com")
	case !d.Has("rotation_period"):
		return nil, engine.Invalidf("rotation_period is required: set it to a duration such as 24h")
	}

	r.Planned = time.Now().Unix() // setPeriod adds the period
	return r, r.setPeriod(d.Duration("rotation_period"))
}

// setPeriod changes the period, and moves the planned rotation by the difference.
func (r *role) setPeriod(period time.Duration) error {
	if period < rotation.MinPeriod {
		return engine.Invalidf("rotation_period must be 5 seconds or more")
	}

	seconds := int64(period / time.Second)
	r.Planned += seconds - r.Period
	r.Period = seconds
	return nil
}

// update changes the period. It ignores skip_import_rotation, so that the request that created the role can be repeated.
func (r *role) update(req *engine.Request, d engine.Data) error {
	changesUsername := d.Has("username") && d.String("username") != r.Username
	changesDN := d.String("dn") != "" && normalizeDN(d.String("dn")) != normalizeDN(r.DN)
	if changesUsername || changesDN {
		return engine.Invalidf("username and dn of a static role cannot be changed: delete the role and create it again")
	}
	if !d.Has("rotation_period") {
		return nil
	}

	if err := r.setPeriod(d.Duration("rotation_period")); err != nil {
		return err
	}
	if r.Pending != "" || r.Tries > 0 { // the rotation in flight continues
		return r.save(req, r.Next)
	}
	return r.save(req, r.Planned)
}

// createWithoutRotation stores a new role. As in Vault, its entry need not exist yet, and the directory may be unreachable.
func (b *backend) createWithoutRotation(ctx context.Context, committer engine.Committer, r *role, c *config) (*engine.Response, error) {
	lookupCtx, cancel := context.WithTimeout(ctx, attemptTimeout/4)
	defer cancel()

	var entry *ldap.Entry
	s, lookupErr := b.open(lookupCtx, committer, byRequest)
	if lookupErr == nil {
		defer s.Close()
		entry, lookupErr = s.managedEntry(r)
	}
	if errors.Is(lookupErr, errBindAccount) || normalizeDN(r.DN) == normalizeDN(c.BindDN) {
		return nil, errBindAccount
	}

	err := committer.Commit(ctx, func(ctx context.Context, req *engine.Request) error {
		created := *r // a copy, because the commit may be retried
		if err := created.storeClaims(ctx, req); err != nil {
			return err
		}
		if lookupErr == nil {
			if err := created.claimEntry(ctx, req, s.config, entry); err != nil {
				return err
			}
		}
		return created.save(req, created.Planned)
	})
	if err != nil {
		return nil, err
	}

	if lookupErr != nil {
		return engine.Warn([]string{"The role was saved, but its LDAP entry could not be looked up: " + lookupErr.Error()}), nil
	}
	return nil, nil
}

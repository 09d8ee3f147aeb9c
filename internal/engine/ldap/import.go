package ldap

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/engine/rotation"
)

// Import implements mountimport.Importer. It does not connect to the directory. The engine is not a mountimport.RevocationImporter,
// so each lease of a dynamic role or library check-out gets an alert in the import report.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := importConfig(ctx, from, into); err != nil {
		return err
	}
	if err := importRoles(ctx, from, into); err != nil {
		return err
	}
	if err := importPending(ctx, from, into); err != nil {
		return err
	}

	if err := mountimport.EachRecord(ctx, from, "role/", func(name string, _ mountimport.Record) error {
		into.ReportLoss("role/"+name, "not imported: dynamic roles are not supported. "+
			"Revoke the role's leases on the old server before you switch to this server")
		return nil
	}); err != nil {
		return err
	}

	if err := mountimport.EachRecord(ctx, from, "library/", func(name string, _ mountimport.Record) error {
		into.ReportLoss("library/"+name, "not imported: service account libraries are not supported. "+
			"Before you switch to this server, use the old server to check in the library's accounts. "+
			"Then create a static role for each account")
		return nil
	}); err != nil {
		return err
	}

	if err := from.Skip("checkout/"); err != nil {
		return err
	}
	return from.Skip("password/")
}

func importConfig(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	value, err := from.Get(configKey)
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}
	r, err := mountimport.Parse(configKey, value)
	if err != nil {
		return err
	}
	r = ldapconn.ImportServer(r.Flatten("LDAP"))

	hasSchedule := !r.IsBlank("rotation_period") || !r.IsBlank("rotation_schedule") || !r.IsBlank("rotation_policy")
	if hasSchedule && r.IsBlank("disable_automated_rotation") {
		into.Alert(configKey, "imported, but this server does not rotate bindpass on a schedule: "+
			"call the rotate-root endpoint regularly instead")
	}
	r.Drop("rotation_period", "rotation_schedule", "rotation_window", "rotation_policy", "disable_automated_rotation",
		"last_bind_password", "last_bind_password_rotation")

	// Vault also stores parameters of the LDAP auth method here, but ignores them.
	// credential_type matters only with schema=racf, which is not supported.
	r.Drop("anonymous_group_search", "groupdn", "groupfilter", "groupattr", "username_as_alias",
		"userfilter", "deny_null_bind", "discoverdn", "use_token_groups",
		"use_pre111_group_cn_behavior", "dereference_aliases", "max_page_size",
		"CaseSensitiveNames", "EnableSamaccountnameLogin", "credential_type")

	r.Set("url", serverURLs(r.Text("url")))
	old := config{
		URL:         r.Text("url"),
		StartTLS:    !r.IsBlank("starttls"),
		Certificate: r.Text("certificate"),
		ClientCert:  r.Text("client_tls_cert"),
	}
	if old.ignoresCertificates() { // fix the config instead of rejecting it, because it may hold the only copy of bindpass
		r.Set("starttls", true)
		into.Alert(configKey, "imported with starttls=true, because the config's certificate needs TLS but its URL uses ldap://; "+
			"check that the directory supports StartTLS")
	}

	stored, err := into.TryWrite(ctx, configKey, r)
	if err != nil {
		return err
	}
	if !stored {
		into.Alert(configKey, "this mount rotates no passwords until you write its config. "+
			"If the old server has rotated bindpass, reset that password in the LDAP directory, "+
			"because you cannot read the rotated value")
	}
	return nil
}

// serverURLs strips the DN and query, which Vault accepts but ignores, from a comma-separated list of URLs.
// An item without a host is part of the previous URL's DN.
func serverURLs(list string) string {
	var servers []string
	for part := range strings.SplitSeq(list, ",") {
		if u, err := url.Parse(strings.TrimSpace(part)); err == nil && u.Host != "" {
			servers = append(servers, u.Scheme+"://"+u.Host)
		}
	}
	return cmp.Or(strings.Join(servers, ","), list)
}

// vaultRole is a static role as Vault stores it.
type vaultRole struct {
	name string

	DN           string        `json:"dn"`
	Username     string        `json:"username"`
	Password     engine.Secret `json:"password"`
	LastPassword engine.Secret `json:"last_password"`
	Last         time.Time     `json:"last_vault_rotation"`
	Next         time.Time     `json:"next_vault_rotation"`
	Period       time.Duration `json:"rotation_period"`
}

func importRoles(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	var all []*vaultRole
	if err := mountimport.EachRecord(ctx, from, "static-role/", func(name string, r mountimport.Record) error {
		old := &vaultRole{name: name}
		unknown, err := mountimport.Decode(r["static_account"], old)
		if err != nil {
			return from.MarkUnread("static-role/" + name)
		}
		if len(unknown) > 0 || old.Period < rotation.MinPeriod {
			into.ReportLoss("static-role/"+name, "not imported: a static role must have a rotation_period, "+
				"and its password must be rotated by the binddn account. "+
				"Read the role's credentials on the old server before you switch to this server")
			return nil
		}
		all = append(all, old)
		return nil
	}); err != nil {
		return err
	}

	// If two roles manage the same entry, the role that rotated last has the valid password.
	slices.SortStableFunc(all, func(a, b *vaultRole) int { return b.Last.Compare(a.Last) })
	for _, old := range all {
		if err := into.Do(ctx, func(ctx context.Context, req *engine.Request) error { return old.store(ctx, req, into) }); err != nil {
			return err
		}
	}
	return nil
}

func (old *vaultRole) store(ctx context.Context, req *engine.Request, into mountimport.Target) error {
	r := &role{
		name:         old.name,
		Username:     old.Username,
		DN:           old.DN,
		Period:       int64(old.Period / time.Second),
		Password:     old.Password,
		LastPassword: old.LastPassword,
		Skipped:      old.Password == "",
		Planned:      old.Next.Unix(),
	}

	since := time.Now()
	if !old.Last.IsZero() {
		since = old.Last
		r.Rotated = old.Last.UnixMilli()
	}
	if old.Next.IsZero() { // older Vault versions do not store the next rotation time
		r.Planned = since.Unix() + r.Period
	}

	c, err := loadConfig(ctx, req)
	if err != nil {
		return err
	}
	if c != nil && normalizeDN(r.DN) == normalizeDN(c.BindDN) {
		into.Alert("static-role/"+old.name, "not imported: this role manages the engine's own bind account. "+
			"Read that account's password on the old server, and write it to the config as bindpass")
		return nil
	}

	err = r.storeClaims(ctx, req)
	if engine.KindOf(err) == engine.Invalid {
		into.ReportLoss("static-role/"+old.name, "not imported: "+
			"another static role manages the same LDAP entry and rotated its password more recently. "+
			"Read that role's credentials instead")
		return nil
	}
	if err != nil {
		return err
	}
	return r.save(req, r.Planned)
}

// vaultPending is an unfinished rotation in Vault's write-ahead log. The directory may already have its password.
type vaultPending struct {
	created int64

	Role     string        `json:"role_name"`
	Username string        `json:"username"`
	Password engine.Secret `json:"new_password"`
	Last     time.Time     `json:"last_vault_rotation"`
}

// importPending resumes the latest unfinished rotation of each role.
func importPending(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	var all []*vaultPending
	if err := mountimport.EachRecord(ctx, from, "wal/", func(id string, r mountimport.Record) error {
		old := &vaultPending{}
		dataErr := json.Unmarshal(r["data"], old)
		timeErr := json.Unmarshal(r["created_at"], &old.created)
		if dataErr != nil || timeErr != nil || old.Role == "" {
			return from.MarkUnread("wal/" + id)
		}
		all = append(all, old)
		return nil
	}); err != nil {
		return err
	}

	slices.SortStableFunc(all, func(a, b *vaultPending) int { return cmp.Compare(a.created, b.created) })
	for _, old := range all {
		if err := into.Do(ctx, old.resume); err != nil {
			return err
		}
	}
	return nil
}

func (old *vaultPending) resume(ctx context.Context, req *engine.Request) error {
	r, err := loadRole(ctx, req, old.Role)
	if err != nil {
		return err
	}
	if r == nil {
		return nil
	}

	rotatedSince := r.Rotated > max(old.Last.UnixMilli(), 0) // "never" is 0 in Rotated, but negative in Last
	finished := old.Password == r.Password || rotatedSince
	if finished || r.Username != old.Username || old.Password == "" {
		return nil
	}

	r.Pending = old.Password
	return r.save(req, time.Now().Unix())
}

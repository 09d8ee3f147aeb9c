package ldap

import (
	"context"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/ldapconn"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import implements mountimport.Importer.
func (m *Method) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	caseSensitive := false
	if err := mountimport.Write(ctx, from, into, "config", "config", func(r mountimport.Record) mountimport.Record {
		r = convertConfig(r, into)
		caseSensitive = !r.IsBlank("case_sensitive_names")
		return r
	}); err != nil {
		return err
	}

	complete := true
	for _, kind := range []string{"group", "user"} {
		for key, err := range from.Keys(kind + "/") {
			if err != nil {
				return err
			}
			ok, err := importEntry(ctx, from, into, key, caseSensitive)
			if err != nil {
				return err
			}
			complete = complete && ok
		}
	}
	if complete {
		return nil
	}

	// A group or user was not imported, and its policies might contain deny rules. Remove the configuration to block all logins.
	into.Alert("config", "not imported, so nobody can log in. A group or user failed to import. "+
		"If logins were allowed, tokens would lack that group's or user's policies. "+
		"Write the group or user first, then write the configuration")
	return into.Do(ctx, func(_ context.Context, req *engine.Request) error {
		req.Storage.Delete(configKey)
		return nil
	})
}

// importEntry imports a group or a user. It reports whether that group or user still grants the same policies as in Vault.
func importEntry(ctx context.Context, from mountimport.Source, into mountimport.Target, key string, caseSensitive bool) (bool, error) {
	value, err := from.Get(key)
	if err != nil {
		return false, err
	}
	r, err := mountimport.Parse(key, value)
	if err != nil {
		return false, err
	}

	kind, name, _ := strings.Cut(key, "/")
	path := kind + "s/" + name
	// Vault ignores such an entry, which was written while names were case-sensitive. Importing it would activate it.
	if !caseSensitive && name != strings.ToLower(name) {
		into.Note(path, "skipped: this entry had no effect on the old server, "+
			"because its name has uppercase letters and case_sensitive_names is off")
		return true, nil
	}
	return into.TryWrite(ctx, path, r.Rename("Policies", "policies", "Groups", "groups"))
}

func convertConfig(r mountimport.Record, into mountimport.Target) mountimport.Record {
	if r.Text("schema") != openLDAP {
		dropRotationSettings(r, into, "schema")
	}
	dropRotationSettings(r, into,
		"password_policy", "rotation_url", "rotation_schedule", "rotation_window", "rotation_period", "rotation_policy")

	return ldapconn.ImportServer(r).Drop("disable_automated_rotation").Rename("CaseSensitiveNames", "case_sensitive_names",
		"EnableSamaccountnameLogin", "enable_samaccountname_login").ConvertTokenFields()
}

// dropRotationSettings drops settings that affect only the rotation of bindpass, and reports those that had a value as lost.
func dropRotationSettings(r mountimport.Record, into mountimport.Target, names ...string) {
	for _, name := range names {
		if !r.IsBlank(name) {
			into.ReportLoss("config", name+" is not supported. Logins are not affected. "+
				"Before you rely on config/rotate-root, check that it works with your directory")
		}
		r.Drop(name)
	}
}

package database

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// credentialTypes lists the credential types, indexed by the number that the old server stores.
var credentialTypes = []string{"password", "rsa_private_key", "client_certificate"}

// Import implements mountimport.Importer. It connects to no database. Each step needs the records that the previous ones stored.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	refused := map[string]*connection{} // the plugin and allowed roles of each connection that was not imported
	if err := mountimport.EachRecord(ctx, from, "config/", func(name string, r mountimport.Record) error {
		stored, err := b.importConnection(ctx, into, name, r)
		if !stored {
			refused[name] = &connection{Plugin: r.Text("plugin_name")}
			_ = json.Unmarshal(r["allowed_roles"], &refused[name].AllowedRoles) // a malformed list allows no roles
		}
		return err
	}); err != nil {
		return err
	}

	if err := mountimport.EachRecord(ctx, from, "role/", func(name string, r mountimport.Record) error {
		if refused[r.Text("db_name")] != nil {
			into.ReportLoss("roles/"+name, "not imported, because its connection was not imported")
			return nil
		}

		r = r.Flatten("statements").Rename(
			"creation", "creation_statements",
			"revocation", "revocation_statements",
			"rollback", "rollback_statements",
			"renewal", "renew_statements")
		return into.Write(ctx, "roles/"+name, convertCredentialType(r).Drop("static_account", "skip_import_rotation"))
	}); err != nil {
		return err
	}

	if err := importStaticRoles(ctx, from, into, refused); err != nil {
		return err
	}
	return importRotations(ctx, from, into)
}

// importConnection stores a connection without verifying it, and reports whether the connection was stored.
func (b *backend) importConnection(ctx context.Context, into mountimport.Target, name string, r mountimport.Record) (bool, error) {
	path := "config/" + name
	_, builtin := kinds()[r.Text("plugin_name")]
	external := !builtin && b.plugins != nil
	details := r["connection_details"]
	if external {
		r.Drop("connection_details")
	}
	r.Flatten("connection_details").Rename("root_credentials_rotate_statements", "root_rotation_statements")

	verify := !r.IsBlank("verify_connection")
	hasSchedule := !r.IsBlank("rotation_period") || !r.IsBlank("rotation_schedule") || !r.IsBlank("rotation_policy")
	scheduled := hasSchedule && r.IsBlank("disable_automated_rotation")
	r.Drop("rotation_period", "rotation_schedule", "rotation_window", "rotation_policy",
		"disable_automated_rotation", "skip_static_role_import_rotation")

	r.Drop("backend", "name") // Vault stores whatever a client sends, and some clients send these two fields
	if strings.Contains(r.Text("plugin_version"), "+builtin") {
		r.Drop("plugin_version")
	}
	if paramsOf(r.Text("plugin_name")) == (redisParams{}) {
		importRedis(r)
	}

	var seconds json.Number
	// Vault stores the client's raw input: seconds, not nanoseconds.
	if err := json.Unmarshal(r["max_connection_lifetime"], &seconds); err == nil {
		r.Set("max_connection_lifetime", seconds.String())
	}

	var stored bool
	var err error
	if external {
		stored, err = b.importPluginConnection(ctx, into, name, r, details)
	} else {
		stored, err = into.TryWrite(ctx, path, r.Set("verify_connection", false))
	}
	if err != nil {
		return false, err
	}
	if !stored {
		into.Alert(path, "this server cannot drop the database users that the old server created: "+
			"revoke their leases on the old server before you switch to this server")
		return false, nil
	}

	if paramsOf(r.Text("plugin_name")) == (mysqlParams{}) {
		into.Note(path, "revoking an imported lease drops the accounts for the host % and for the hosts that its role names. "+
			"It fails if none of them exists. In that case, or if a role named other hosts when it issued a lease, "+
			"GRANT SELECT (User, Host) ON mysql.user to the connection's user")
	}
	if scheduled {
		into.Alert(path, "imported without scheduled rotation of the root password: call the rotate-root endpoint on your own schedule")
	}

	return true, into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
		c, err := needConnection(ctx, req.Storage, name)
		if err != nil {
			return err
		}
		if isRedis(c) && c.Redis.Persistence == "" {
			into.Note(path, "this server runs ACL SAVE after every change to a database user. "+
				"If the connection's user has never been allowed to run it, users are not saved. "+
				"Otherwise, if ACL SAVE fails, the change fails too. "+
				"If the database cannot write its ACL file, set persistence_mode=none")
		}

		c.Verify = verify // the write above must not verify, so the old setting is restored only now
		c.Rotation = importedRotation(c.Plugin, c.Rotation)
		return c.save(req.Storage)
	})
}

func convertCredentialType(r mountimport.Record) mountimport.Record {
	var kind int
	if err := json.Unmarshal(r["credential_type"], &kind); err != nil {
		return r
	}
	if kind >= 0 && kind < len(credentialTypes) {
		r.Set("credential_type", credentialTypes[kind])
	}
	return r
}

// ImportRevocation implements mountimport.RevocationImporter.
func (*backend) ImportRevocation(internal mountimport.Record) ([]byte, error) {
	l := lent{Connection: internal.Text("db_name"), Role: internal.Text("role"), Name: internal.Text("username")}
	_ = json.Unmarshal(internal["revocation_statements"], &l.Revocation) // older servers did not store these statements
	if l.Connection == "" || l.Name == "" {
		return nil, errors.New("the lease does not identify its database user and connection")
	}
	return json.Marshal(l)
}

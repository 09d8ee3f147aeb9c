package pgtest

import "testing"

// StaticRole starts a database with the user app. It uses write to mount a database engine whose static role app rotates
// that user's password once a day.
func StaticRole(t *testing.T, mount string, write func(path string, body map[string]any)) *Cluster {
	t.Helper()
	c := New(t)
	c.Query(t, `CREATE ROLE admin WITH LOGIN SUPERUSER PASSWORD 'admin'; CREATE ROLE app WITH LOGIN PASSWORD 'first'`)
	write("sys/mounts/"+mount, map[string]any{"type": "database"})
	write(mount+"/config/pg", map[string]any{
		"plugin_name": "postgresql-database-plugin", "connection_url": c.URL("postgres", ""), "username": "admin", "password": "admin", "allowed_roles": "*",
	})
	write(mount+"/static-roles/app", map[string]any{"db_name": "pg", "username": "app", "rotation_period": "24h"})
	return c
}

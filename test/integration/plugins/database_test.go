//go:build services

package plugins

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

const rootPassword = "first-root-password"

// sampleDB is one registration of testdata/sampledb, and a mount with the connection "db" and the role "role".
// Its database starts with the users "admin" and "app".
type sampleDB struct {
	*sample
	server *server
	root   client
	path   string // of the mount
}

// newSampleDB mounts the engine. The connection gets config in addition to what it needs.
func newSampleDB(t *testing.T, s *server, config object) sampleDB {
	t.Helper()
	p := &sample{binary: buildTestdata(t, "sampledb"), kind: "database", name: uniqueName("sampledb")}
	p.args = []string{"-label=" + p.name} // different arguments give it its own process
	p.register(t, s)
	return mountSampleDB(t, s, *p, config)
}

// mountSampleDB is newSampleDB for a plugin that is registered. Each mount has its own database.
func mountSampleDB(t *testing.T, s *server, p sample, config object) sampleDB {
	t.Helper()
	d := sampleDB{&p, s, s.root, uniqueName("m")}
	p.dir = filepath.Join(sharedDir, d.path)
	must(t, os.MkdirAll(filepath.Join(p.dir, "users"), 0o700))
	d.put(t, "users/admin", rootPassword)
	d.put(t, "users/app", "first")
	d.root.write(t, sysPath(d.path), object{"type": "database"})
	d.root.write(t, d.path+"/config/db", d.connection(config))
	d.root.write(t, d.path+"/roles/role", object{"db_name": "db", "creation_statements": `["a", "b"]`})
	return d
}

func (d sampleDB) connection(more object) object {
	config := object{"plugin_name": d.name, "dir": d.dir, "username": "admin", "password": rootPassword, "allowed_roles": "*"}
	maps.Copy(config, more)
	return config
}

func (d sampleDB) put(t *testing.T, file, content string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(d.dir, file), []byte(content), 0o600))
}

func (d sampleDB) password(t *testing.T, user any) string {
	t.Helper()
	password, err := os.ReadFile(filepath.Join(d.dir, "users", user.(string)))
	must(t, err)
	return string(password)
}

// issue returns the lease ID and the username of new credentials, which must be those of the database.
func (d sampleDB) issue(t *testing.T) (leaseID, username string) {
	t.Helper()
	secret := d.root.read(t, d.path+"/creds/role")
	equal(t, "password", secret.Data["password"], d.password(t, secret.Data["username"]))
	return secret.LeaseID, secret.Data["username"].(string)
}

func (d sampleDB) leases(t *testing.T) string {
	t.Helper()
	return d.root.list(t, "sys/leases/lookup/"+d.path+"/creds/role")
}

func (d sampleDB) writeStatic() error {
	return d.root.tryWrite(d.path+"/static-roles/app", object{"db_name": "db", "username": "app", "rotation_period": "1h"})
}

func (d sampleDB) checkStatic(t *testing.T) {
	t.Helper()
	equal(t, "static password", d.root.read(t, d.path+"/static-creds/app").Data["password"], d.password(t, "app"))
}

// checkNoPassword checks that neither err nor the server's log has a password that the plugin has seen.
func (d sampleDB) checkNoPassword(t *testing.T, err error) {
	t.Helper()
	text, passwords := fmt.Sprint(err)+d.server.log(t), []string{rootPassword}
	for _, e := range append(d.events(t, "NewUser"), d.events(t, "UpdateUser")...) {
		passwords = append(passwords, e.Config["new_password"])
	}
	for _, password := range passwords {
		if strings.Contains(text, password) {
			t.Errorf("the log or the error %q has the password %s", err, password)
		}
	}
}

// whileWaiting starts a request, runs during while the plugin waits at a point such as "NewUser after", and returns the request's error.
func (d sampleDB) whileWaiting(t *testing.T, point string, request func() error, during func()) error {
	t.Helper()
	before := d.count(t, "fault")
	d.put(t, "fault", point+" wait")
	result := make(chan error, 1)
	go func() { result <- request() }()
	poll.Until(t, "the plugin waits", func() bool { return d.count(t, "fault") > before })
	during()
	d.put(t, "release", "")
	return <-result
}

func TestDatabaseConnection(t *testing.T) {
	t.Parallel()
	d := newSampleDB(t, sharedServer(t), object{"private_key": "hidden", "service_account_json": "hidden", "api_token": "shown",
		"connection_url": "db://admin:" + rootPassword + "@host/db"})
	d.root.write(t, d.path+"/config/db", object{"size": 3})
	details := d.root.read(t, d.path+"/config/db").Data["connection_details"].(object)
	equal(t, "the URL has the password", strings.Contains(details["connection_url"].(string), rootPassword), false)
	delete(details, "connection_url")
	equal(t, "details", details, object{"added": "by the plugin", "api_token": "shown", "dir": d.dir, "size": 3, "username": "admin"})
	equal(t, "statements", d.root.read(t, d.path+"/roles/role").Data["creation_statements"], `[["a", "b"]]`)
	refused(t, d.root.tryWrite(d.path+"/config/other", object{"plugin_name": d.name}), 400, "dir is missing")
	refused(t, d.root.tryWrite(d.path+"/config/other", object{"plugin_name": "unregistered"}), 0, "not found in the catalog")
	d.issue(t)
}

func TestDatabasePluginVersions(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	d := newSampleDB(t, sharedServer(t), nil)
	register := func(version, label string) {
		d.root.write(t, d.catalogPath(), object{"command": d.command, "sha256": d.sha256, "version": version, "args": []string{"-label=" + label}})
	}
	runs := func(when, label string) {
		t.Helper()
		_, username := d.issue(t)
		equal(t, "registration "+when, username[:strings.LastIndex(username, "-")], label)
	}
	runs("at first", d.name)
	register("", "second")
	runs("before a reload", d.name)
	d.reload(t, d.root)
	runs("after a reload of the plugin", "second")
	register("", "third")
	d.root.write(t, d.path+"/reload/"+d.name, nil)
	runs("after a reload in the mount", "third")

	register("v1.0.0", "one")
	register("v2.0.0", "two")
	refused(t, d.root.tryWrite(d.path+"/config/db", object{"plugin_version": "v3.0.0"}), 400, "no version v3.0.0")
	d.root.write(t, d.path+"/config/db", object{"plugin_version": "v1.0.0"})
	runs("with plugin_version", "one")
	pin := "sys/plugins/pins/database/" + d.name
	d.root.write(t, pin, object{"version": "v2.0.0"})
	d.reload(t, d.root)
	runs("with a pin", "two")
	refused(t, d.root.tryWrite(d.path+"/config/db", object{"plugin_version": "v1.0.0"}), 400, "pinned")
	d.root.write(t, d.path+"/config/db", object{"allowed_roles": "role"})
	d.root.delete(t, pin)
	d.root.write(t, d.path+"/reset/db", nil)
	runs("without the pin", "one")
	equal(t, "version", d.root.read(t, d.path+"/config/db").Data["plugin_version"], "v1.0.0")
}

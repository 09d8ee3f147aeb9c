//go:build services

package plugins

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// dbFault is a database whose plugin is to exit, or return an error, in one call.
type dbFault struct {
	sampleDB
	method, when, how string
}

// atEveryFault runs a test four times: the plugin exits or fails in that method, before or after its effect.
func atEveryFault(t *testing.T, method string, config object, test func(t *testing.T, f dbFault)) {
	t.Parallel()
	notOnVault(t)
	neighbor := newSampleDB(t, sharedServer(t), nil) // shares the process, which saves most starts
	neighbor.issue(t)
	for _, when := range []string{"before", "after"} {
		for _, how := range []string{"exit", "fail"} {
			t.Run(how+" "+when, func(t *testing.T) {
				f := dbFault{mountSampleDB(t, neighbor.server, *neighbor.sample, config), method, when, how}
				test(t, f)
				neighbor.issue(t)
				f.issue(t) // the connection's password is valid
				f.checkNoPassword(t, nil)
				f.root.delete(t, sysPath(f.path))
			})
		}
	}
}

// during sends the request that the fault interrupts, checks that the plugin got the call once, and returns the error.
func (f dbFault) during(t *testing.T, request func() error) error {
	t.Helper()
	before := f.count(t, f.method)
	f.put(t, "fault", f.method+" "+f.when+" "+f.how)
	err := request()
	refused(t, err, 0, map[string]string{"exit": "exited", "fail": "[redacted]"}[f.how])
	equal(t, "calls", f.count(t, f.method)-before, 1)
	f.checkNoPassword(t, err)
	return err
}

func TestDatabaseFaultInInitialize(t *testing.T) {
	atEveryFault(t, "Initialize", nil, func(t *testing.T, f dbFault) {
		_ = f.during(t, func() error { return f.root.tryWrite(f.path+"/config/other", f.connection(nil)) })
		equal(t, "connections", f.root.list(t, f.path+"/config"), "[db]")
	})
}

func TestDatabaseFaultInNewUser(t *testing.T) {
	atEveryFault(t, "NewUser", nil, func(t *testing.T, f dbFault) {
		const warning = "may have created a database user that has no lease"
		before := strings.Count(f.server.log(t), warning) // no other test causes it
		refused(t, f.during(t, func() error { return f.root.tryRead(f.path + "/creds/role") }), 502, "may now have a user without a lease")
		equal(t, "leases", f.leases(t), "[]")
		poll.Until(t, "the log reports the user", func() bool { return strings.Count(f.server.log(t), warning) > before })
	})
}

func TestDatabaseFaultInRenewal(t *testing.T) {
	atEveryFault(t, "Renew", nil, func(t *testing.T, f dbFault) {
		id, _ := f.issue(t)
		lease := object{"lease_id": id, "increment": 60}
		expiry := func() any { return f.root.write(t, "sys/leases/lookup", object{"lease_id": id}).Data["expire_time"] }
		before := expiry()
		_ = f.during(t, func() error { return f.root.tryWrite("sys/leases/renew", lease) })
		equal(t, "expiry", expiry(), before)
		equal(t, "duration", f.root.write(t, "sys/leases/renew", lease).LeaseDuration, 60)
	})
}

func TestDatabaseFaultInDeleteUser(t *testing.T) {
	atEveryFault(t, "DeleteUser", nil, func(t *testing.T, f dbFault) {
		id, _ := f.issue(t)
		revoke := func() error { return f.root.tryWrite("sys/leases/revoke", object{"lease_id": id, "sync": true}) }
		_ = f.during(t, revoke)
		equal(t, "the lease is kept", f.leases(t) != "[]", true)
		must(t, revoke())
		equal(t, "users", f.users(t), "[admin app]")
		equal(t, "leases", f.leases(t), "[]")
	})
}

// The database refuses to set a password twice, so only a login can show that the first attempt has succeeded.
func TestDatabaseFaultInFirstRotation(t *testing.T) {
	atEveryFault(t, "UpdateUser", object{"no_reuse": true}, func(t *testing.T, f dbFault) {
		refused(t, f.during(t, f.writeStatic), 502, "the role is kept")
		f.root.write(t, f.path+"/rotate-role/app", nil)
		f.checkStatic(t)
		equal(t, "password", f.password(t, "app"), f.events(t, "UpdateUser")[0].Config["new_password"])
	})
}

func TestDatabaseFaultInRootRotation(t *testing.T) {
	for _, noLogin := range []bool{false, true} { // true: the plugin's verification accepts every password
		t.Run(fmt.Sprint("no_login=", noLogin), func(t *testing.T) {
			atEveryFault(t, "UpdateUser", object{"no_login": noLogin}, func(t *testing.T, f dbFault) {
				refused(t, f.during(t, func() error { return f.root.tryWrite(f.path+"/rotate-root/db", nil) }), 502, "may or may not have changed")
				if !noLogin {
					f.issue(t)
				}
				f.root.write(t, f.path+"/rotate-root/db", nil)
				equal(t, "password", f.password(t, "admin"), f.events(t, "UpdateUser")[0].Config["new_password"])
			})
		})
	}
}

// One failed login with the old password, and a verification that accepts every password, do not show that the new one is set.
func TestDatabaseRootRotationDistrustsVerification(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	d := newSampleDB(t, sharedServer(t), object{"no_login": true})
	d.issue(t)
	d.put(t, "fault", "Initialize before fail")
	d.root.write(t, d.path+"/rotate-root/db", nil)
	equal(t, "the password has changed", d.password(t, "admin") != rootPassword, true)
	d.issue(t)
}

func TestDatabaseWriteDuringRootRotation(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	d := newSampleDB(t, sharedServer(t), nil)
	write := func(config object) error {
		var written <-chan error
		must(t, d.whileWaiting(t, "UpdateUser before", func() error { return d.root.tryWrite(d.path+"/rotate-root/db", nil) }, func() {
			written = startBlocked(t, func() error { return d.root.tryWrite(d.path+"/config/db", config) })
		}))
		return <-written
	}
	refused(t, write(d.connection(object{"verify_connection": false})), 400, "has just been changed")
	must(t, write(object{"allowed_roles": "role"}))
	equal(t, "allowed roles", d.root.read(t, d.path+"/config/db").Data["allowed_roles"], "[role]")
	d.issue(t)
}

func TestRepeatedSetupKeepsPendingRootPassword(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	unverified := object{"verify_connection": false}
	d := newSampleDB(t, sharedServer(t), unverified)
	d.put(t, "users/admin", "locked") // no retry can finish the rotation
	refused(t, d.root.tryWrite(d.path+"/rotate-root/db", nil), 502, "may or may not have changed")
	d.root.write(t, d.path+"/config/db", d.connection(unverified))
	d.put(t, "users/admin", d.events(t, "UpdateUser")[0].Config["new_password"]) // the database applies it late
	d.root.write(t, d.path+"/rotate-root/db", nil)
	d.issue(t)
}

func TestDatabaseUserOfRevokedTokenIsDeleted(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	d := newSampleDB(t, sharedServer(t), nil)
	c := d.root.withPolicy(t, fmt.Sprintf(`path "%s/creds/role" { capabilities = ["read"] }`, d.path), nil)
	_ = d.whileWaiting(t, "NewUser after", func() error { return c.tryRead(d.path + "/creds/role") }, func() { // it may succeed
		must(t, d.root.Auth().Token().RevokeTree(c.Token()))
	})
	poll.Until(t, "the user is deleted", func() bool { return len(d.users(t)) == 2 })
	equal(t, "users created", d.count(t, "NewUser"), 1)
}

// A reset closes the instance that a request is about to use.
func TestDatabaseResetLetsRequestsFinish(t *testing.T) {
	t.Parallel()
	notOnVault(t)
	d := newSampleDB(t, sharedServer(t), nil)
	must(t, d.whileWaiting(t, "Initialize after", func() error { return d.root.tryRead(d.path + "/creds/role") }, func() {
		d.root.write(t, d.path+"/reset/db", nil)
	}))
}

//go:build faults

package faults

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"
)

// firstPassword is what the administrator and the application of each trial start with.
const firstPassword = "first-password"

// shortTTL leaves a busy machine time to arm the proxy before the lease expires.
const shortTTL = 20 * time.Second

// service is a running PostgreSQL, directory or the like.
type service struct {
	addr       string
	operations []string
	plugin     *api.RegisterPluginInput // nil for a built-in engine
	// mount creates the trial's accounts in the service, and mounts an engine that reaches it through the trial's proxy.
	mount func(*trial) accounts
}

// accounts is one trial's part of a service, and the engine's paths for it. Fields for unsupported operations are empty.
type accounts struct {
	allow func(bool) // has the service accept or refuse the engine's changes

	issue func() (*api.Secret, error)
	works func(issued *api.Secret) error
	users func() []string // what was issued and still exists

	role, creds, rotateRole, rotateRoot string
	roleParams                          object
	login                               func(password string) error // as the static role's user
}

// operation is a request that acts on a service.
type operation struct {
	prepare func(*trial)
	request func(*trial) (*api.Secret, error)
	check   func(*trial) // waits for the server's retries. It can be repeated

	rotatesRole bool
	ttl         time.Duration // of leases; 0: the default
}

func allOperations() map[string]operation {
	return map[string]operation{
		"issue": {
			request: func(tr *trial) (*api.Secret, error) { return tr.issue() },
			check:   checkIssued,
		},
		"revoke": {
			prepare: prepareLease,
			request: revoke,
			check:   checkNoUsers,
		},
		"renew": {
			prepare: prepareLease,
			request: func(tr *trial) (*api.Secret, error) {
				return tr.try("sys/leases/renew", object{"lease_id": tr.lease.LeaseID})
			},
			check: func(tr *trial) { revokeInBackground(tr, tr.lease) },
		},
		"expire": {
			ttl:     shortTTL,
			prepare: prepareLease,
			request: awaitExpiry,
			check:   checkNoUsers,
		},
		"create role": {request: createRole, check: checkRole, rotatesRole: true},
		"rotate role": {
			prepare: prepareRole,
			request: func(tr *trial) (*api.Secret, error) { return tr.try(tr.rotateRole, nil) },
			check:   checkRole, rotatesRole: true,
		},
		"rotate root": {
			prepare: prepareRole,
			request: func(tr *trial) (*api.Secret, error) { return tr.try(tr.rotateRoot, nil) },
			check:   checkRoot,
		},
	}
}

func prepareLease(tr *trial) {
	var err error
	tr.lease, err = tr.issue()
	must(tr.T, err)
	if len(tr.users()) == 0 {
		tr.fail("the test does not see the issued user")
	}
}

// awaitExpiry stands for the request of an expiry. It returns when the server's first attempt must be over.
func awaitExpiry(tr *trial) (*api.Secret, error) {
	tr.endTurn()
	return nil, wait(shortTTL+45*time.Second, tr.noLease)
}

func revokeInBackground(tr *trial, lease *api.Secret) {
	tr.write("sys/leases/revoke", object{"lease_id": lease.LeaseID, "sync": false})
	checkNoUsers(tr)
}

func revoke(tr *trial) (*api.Secret, error) {
	_, err := tr.try("sys/leases/revoke", object{"lease_id": tr.lease.LeaseID})
	if err == nil {
		if left := tr.users(); len(left) > 0 {
			tr.fail("the revocation succeeded, and these are left: %v", left)
		}
	}
	return nil, err
}

func checkIssued(tr *trial) {
	// A plugin chooses the name. If its response is lost, the server can only say so.
	if tr.err != nil && strings.Contains(tr.err.Error(), "may now have a user without a lease") && strings.HasPrefix(tr.Name(), "TestFaults/plugin/") {
		return
	}
	if tr.resp != nil {
		if err := tr.works(tr.resp); err != nil {
			tr.fail("the issued credentials do not work: %v", err)
		}
		revokeInBackground(tr, tr.resp)
		tr.resp = nil
	}
	checkNoUsers(tr)
}

func (tr *trial) noLease() error {
	leases, err := tr.server.Logical().List("sys/leases/lookup/" + tr.name)
	if leases != nil {
		return errors.New("the lease exists")
	}
	return err
}

// checkNoUsers expects that the user is gone within the retry delay, and before its lease.
func checkNoUsers(tr *trial) {
	err := wait(retryLimit, tr.noLease)
	if left := tr.users(); len(left) > 0 {
		tr.fail("these are left: %v (lease: %v)", left, err)
	}
	tr.eventually(tr.noLease) // it stays for as long as a creation could still arrive
}

func createRole(tr *trial) (*api.Secret, error) { return tr.try(tr.role, tr.roleParams) }

func prepareRole(tr *trial) {
	tr.write(tr.role, tr.roleParams)
	var err error
	tr.before, err = storedPassword(tr)
	must(tr.T, err)
}

func storedPassword(tr *trial) (string, error) {
	resp, err := tr.server.Logical().Read(tr.creds)
	if err != nil || resp == nil {
		return "", fmt.Errorf("no stored password: %w", err)
	}
	if len(resp.Warnings) > 0 {
		return "", fmt.Errorf("the rotation is unfinished: %v", resp.Warnings)
	}
	password, _ := resp.Data["password"].(string)
	return password, nil
}

// clientCanLogIn tries the password that the server returns now, or the first one if it has none.
func (tr *trial) clientCanLogIn() error {
	if resp, err := tr.server.Logical().Read(tr.creds); err == nil && resp != nil {
		return tr.login(resp.Data["password"].(string))
	}
	return tr.login(firstPassword)
}

// checkRole expects that a rotation completes, or that a role which was not created has changed nothing.
func checkRole(tr *trial) {
	role, err := tr.server.Logical().Read(tr.role)
	must(tr.T, err)
	if role != nil || tr.err == nil || tr.before != "" {
		tr.eventually(func() error {
			password, err := storedPassword(tr)
			if err == nil && password == tr.before {
				return errors.New("the password is not rotated")
			}
			return err
		})
	}
	if tr.delayed { // the server must first notice a late change
		tr.eventually(tr.clientCanLogIn)
	} else if err := tr.clientCanLogIn(); err != nil {
		tr.fail("the password that clients get does not work: %v", err)
	}
}

// checkRoot expects that the engine can log in again. Nobody else knows its password.
func checkRoot(tr *trial) {
	tr.eventually(func() error {
		tr.proxy.disconnect()
		_, err := tr.try(tr.rotateRole, nil)
		return err
	})
	checkRole(tr)
	tr.eventually(func() error {
		_, err := tr.try(tr.rotateRoot, nil)
		return err
	})
}

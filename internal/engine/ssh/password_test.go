package ssh

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

const otpNotFound = "OTP not found"

// A password is valid once, for the user, host and role that it was issued for. Revoking the password's lease invalidates the password.
func TestPassword(t *testing.T) {
	t.Parallel()
	m := mount(t)
	m.write("roles/web", body{"key_type": "otp", "default_user": "ubuntu", "allowed_users": "deploy", "cidr_list": "10.0.0.0/8,fd00::/8", "exclude_cidr_list": "10.1.0.0/16", "port": 2222, "ttl": "5m"})
	resp, err := m.Do(engine.Update, "creds/web", body{"ip": "10.0.0.1"})
	data := m.data("creds/web", resp, err)
	if data["username"] != "ubuntu" || data["ip"] != "10.0.0.1" || data["port"] != 2222.0 || data["key_type"] != "otp" || resp.Lease.TTL.Minutes() != 5 || resp.Lease.Renewable {
		t.Errorf("lent %v with %+v", data, resp.Lease)
	}
	key := data["key"]
	if strings.Contains(string(resp.Lease.Revoke), key.(string)) {
		t.Error("the lease holds the password")
	}
	if got := m.write("verify", body{"otp": key}); got["username"] != "ubuntu" || got["ip"] != "10.0.0.1" || got["role_name"] != "web" {
		t.Errorf("verified as %v", got)
	}
	m.wantInvalid("verify", body{"otp": key}, otpNotFound)
	if err := m.Revoke(resp.Lease.Revoke); err != nil {
		t.Errorf("the end of the lease of a password that was used: %v", err)
	}

	resp, err = m.Do(engine.Update, "creds/web", body{"ip": "fd00::1", "username": "deploy"})
	key = m.data("creds/web", resp, err)["key"]
	if err := m.Revoke(resp.Lease.Revoke); err != nil {
		t.Fatal(err)
	}
	m.wantInvalid("verify", body{"otp": key}, otpNotFound)
	m.wantInvalid("verify", body{"otp": ""}, otpNotFound)
	if got := m.write("verify", body{"otp": "verify-echo-request"}); got["message"] != "verify-echo-response" {
		t.Errorf("a host that asks whether it reaches the server hears %v", got)
	}

	m.wantInvalid("creds/web", body{"ip": "10.0.0.1", "username": "root"}, "username root is not in the role's allowed_users")
	m.wantInvalid("creds/web", body{"ip": "10.1.0.1"}, "IP 10.1.0.1 does not belong to role web")
	m.wantInvalid("creds/web", body{"ip": "192.168.0.1"}, "does not belong")
	m.wantInvalid("creds/web", body{"ip": "example.com"}, "not a host name")
	m.wantInvalid("creds/none", body{"ip": "10.0.0.1"}, "unknown role")
}

// If several hosts verify a password concurrently, exactly one succeeds.
func TestPasswordOnce(t *testing.T) {
	t.Parallel()
	m := mount(t)
	m.write("roles/web", body{"key_type": "otp", "default_user": "ubuntu", "cidr_list": "10.0.0.0/8"})
	key := m.write("creds/web", body{"ip": "10.0.0.1"})["key"]
	var wg sync.WaitGroup
	good := make(chan bool, 8)
	for range cap(good) {
		wg.Go(func() {
			_, err := m.Do(engine.Update, "verify", body{"otp": key})
			good <- err == nil
		})
	}
	wg.Wait()
	close(good)
	n := 0
	for ok := range good {
		if ok {
			n++
		}
	}
	if n != 1 {
		t.Errorf("%d were told that it is good", n)
	}
}

// A role in config/zeroaddress is valid for every IP address. Deleting the role also removes it from config/zeroaddress.
func TestZeroAddress(t *testing.T) {
	t.Parallel()
	m := mount(t)
	for _, name := range []string{"any", "web"} {
		m.write("roles/"+name, body{"key_type": "otp", "default_user": "ubuntu", "cidr_list": map[string]string{"web": "10.0.0.0/8"}[name]})
	}
	m.wantInvalid("creds/any", body{"ip": "192.168.0.1"}, "does not belong")
	m.wantInvalid("config/zeroaddress", body{"roles": "any,none"}, "unknown role: none")
	m.write("config/zeroaddress", body{"roles": "any"})
	m.write("creds/any", body{"ip": "192.168.0.1"})
	for ip, want := range map[string][]any{"192.168.0.1": {"any"}, "10.0.0.1": {"web", "any"}} {
		if got := m.write("lookup", body{"ip": ip})["roles"]; !slices.Equal(got.([]any), want) {
			t.Errorf("the roles of %s are %v", ip, got)
		}
	}
	if _, err := m.Do(engine.Delete, "roles/any", nil); err != nil {
		t.Fatal(err)
	}
	m.write("roles/any", body{"key_type": "otp", "default_user": "root"})
	m.wantInvalid("creds/any", body{"ip": "192.168.0.1"}, "does not belong")
	if _, err := m.Do(engine.Read, "config/zeroaddress", nil); engine.KindOf(err) != engine.NotFound {
		t.Errorf("the list of no roles: %v", err)
	}
}

//go:build clients

package clients

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/commands/importexport/liveimport"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// mirrored are two servers, of which the second may have data of its own.
type mirrored struct {
	*testing.T
	from, to *api.Client
}

func startMirrored(t *testing.T) mirrored {
	return mirrored{t, startDev(t).client(t, "root"), startDev(t).client(t, "root")}
}

// write takes parameters as name=value.
func (m mirrored) write(c *api.Client, at string, parameters ...string) *api.Secret {
	m.Helper()
	data := map[string]any{}
	for _, p := range parameters {
		name, value, _ := strings.Cut(p, "=")
		data[name] = value
	}
	return must[*api.Secret](m.T)(c.Logical().Write(at, data))
}

func (m mirrored) copyOnce() *mountimport.Report {
	m.Helper()
	return must[*mountimport.Report](m.T)(liveimport.New(liveimport.Config{From: m.from, To: m.to}).Run(m.Context()))
}

// alerts checks that exactly these paths are in the security section.
func (m mirrored) alerts(report *mountimport.Report, want ...string) {
	m.Helper()
	var got []string
	for _, l := range report.Dangerous() {
		got = append(got, l.Path)
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		m.Errorf("want alerts for %v:\n%s", want, mountimport.FormatLossList(report.Dangerous(), 100, 0))
	}
}

// A transit key is replaced only by a later state of itself.
func TestMirrorKeepsTransitKeys(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	m.write(m.from, "sys/mounts/transit", "type=transit")
	m.write(m.to, "sys/mounts/transit", "type=transit")
	create := func(c *api.Client, name, kind string) {
		m.write(c, "transit/keys/"+name, "type="+kind, "exportable=true", "allow_plaintext_backup=true")
	}
	hmac := func(c *api.Client, name string) any {
		return m.write(c, "transit/hmac/"+name, "input=aGk=").Data["hmac"]
	}
	kinds, own := []string{"aes256-gcm96", "ed25519", "ecdsa-p256", "rsa-2048"}, []string{"shut"}
	for _, kind := range kinds {
		create(m.from, kind, kind)
		create(m.from, "own-"+kind, kind)
		create(m.to, "own-"+kind, kind)
		own = append(own, "own-"+kind)
	}
	for _, name := range []string{"shut", "ahead", "forked"} {
		create(m.from, name, kinds[0])
	}
	m.write(m.to, "transit/keys/shut")
	kept := func() {
		t.Helper()
		before, paths := map[string]any{}, []string{}
		for _, name := range own {
			before[name], paths = hmac(m.to, name), append(paths, "transit/keys/"+name)
		}
		m.alerts(m.copyOnce(), paths...)
		for _, name := range own {
			if hmac(m.to, name) != before[name] {
				t.Errorf("the new server's key %s is replaced", name)
			}
		}
	}
	kept()

	own = append(own, "ahead", "forked")
	m.write(m.to, "transit/keys/ahead/rotate")
	m.write(m.to, "transit/keys/forked/rotate")
	for _, name := range append(kinds, "forked", "forked") {
		m.write(m.from, "transit/keys/"+name+"/rotate")
	}
	kept()
	m.write(m.from, "transit/keys/ed25519/rotate")
	m.write(m.from, "transit/keys/ed25519/config", "min_decryption_version=3", "min_encryption_version=3")
	m.write(m.from, "transit/keys/ed25519/trim", "min_available_version=2")
	kept()
	for _, name := range kinds {
		if hmac(m.to, name) != hmac(m.from, name) {
			t.Errorf("the rotation of %s is not copied", name)
		}
	}
}

// A repeated copy reports what the old server has deleted meanwhile.
func TestMirrorReportsLeftovers(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	for _, kind := range []string{"approle", "userpass", "ldap", "jwt"} {
		m.write(m.from, "sys/auth/"+kind, "type="+kind)
	}
	deleted := map[string][]string{
		"auth/approle/role/gone": {"token_ttl=1h"}, "auth/userpass/users/gone": {"password=pw"}, "auth/ldap/groups/gone": {"policies=gone"}, "auth/token/roles/gone": nil,
		"identity/entity/name/gone": nil, "identity/group/name/gone": nil, "sys/policies/acl/gone": {`policy=path "a" { capabilities = ["read"] }`}, "sys/namespaces/gone": nil,
	}
	for at, parameters := range deleted {
		m.write(m.from, at, parameters...)
	}
	m.write(m.from, "auth/userpass/users/ann", "password=pw")
	m.alerts(m.copyOnce())
	m.write(m.to, "auth/userpass/users/ann/password", "password=pw")
	m.write(m.to, "auth/userpass/login/ann", "password=pw") // creates an entity, which is no reason to alert
	want := []string{"auth/jwt/", "sys/namespaces/gone/"}
	must[*api.Secret](t)(m.from.Logical().Delete("sys/auth/jwt"))
	for at := range deleted {
		must[*api.Secret](t)(m.from.Logical().Delete(at))
		if at != "sys/namespaces/gone" {
			want = append(want, at)
		}
	}
	poll.Within(t, poll.Timeout, func() error {
		if left, err := m.from.Logical().List("sys/namespaces"); err != nil || left != nil {
			return fmt.Errorf("the namespace is not deleted yet: %v", err)
		}
		return nil
	})
	report := m.copyOnce()
	m.alerts(report, want...)
	if lines := mountimport.FormatLossList(report.Dangerous(), 100, 0); strings.Contains(lines, "\n") {
		t.Errorf("the alerts are not folded:\n%s", lines)
	}
}

// A token that may read only the secrets copies them.
func TestMirrorWithoutMountConfig(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	must[*api.KVSecret](t)(m.from.KVv2("secret").Put(t.Context(), "a", map[string]any{"v": "1"}))
	m.write(m.from, "sys/policies/acl/few", `policy=path "secret/data/*" { capabilities = ["read"] }
		path "secret/metadata/*" { capabilities = ["read", "list"] }
		path "sys/mounts" { capabilities = ["read"] }`)
	m.from.SetToken(must[*api.Secret](t)(m.from.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{"few"}})).Auth.ClientToken)
	m.alerts(m.copyOnce(), "secret/config")
	if got := must[*api.KVSecret](t)(m.to.KVv2("secret").Get(t.Context(), "a")); got.Data["v"] != "1" {
		t.Errorf("the secret is %v", got.Data)
	}
}

// The last report names each replaced policy that the copy did not write itself, except an unchanged default.
func TestMirrorReportsReplacedPolicies(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	allow := func(c *api.Client, name, path string) {
		m.write(c, "sys/policies/acl/"+name, fmt.Sprintf(`policy=path %q { capabilities = ["read"] }`, path))
	}
	for _, name := range []string{"default", "mine", "equal", "followed"} {
		allow(m.from, name, "auth/*")
	}
	allow(m.to, "mine", "other")
	allow(m.to, "equal", "auth/*")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	passes := 0
	say := func(string) {
		if passes++; passes == 1 {
			allow(m.from, "followed", "changed")
		} else {
			stop()
		}
	}
	m.alerts(must[*mountimport.Report](t)(liveimport.New(liveimport.Config{From: m.from, To: m.to, Interval: time.Millisecond, Progress: say}).Run(ctx)), "sys/policies/acl/mine")
	allow(m.to, "default", "other")
	m.alerts(m.copyOnce(), "sys/policies/acl/default")
}

// A copy into a namespace reports the settings of the cluster, which it omits.
func TestMirrorIntoNamespace(t *testing.T) {
	t.Parallel()
	v := startRecordedVault(t)
	v.change(func() { v.responses["sys/audit"] = map[string]any{"file/": map[string]any{"type": "file"}} })
	must[*api.Secret](t)(v.to.Logical().Write("sys/namespaces/team", nil))
	v.to = v.to.WithNamespace("team")
	report := v.copyOnce(t)
	for _, at := range []string{"sys/quotas/rate-limit/all", "sys/quotas/config", "sys/config/cors", "sys/config/auditing/request-headers", "sys/audit/file/"} {
		if !slices.ContainsFunc(report.Lost, func(l mountimport.Loss) bool { return l.Path == at }) {
			t.Errorf("the report lacks %s", at)
		}
	}
}

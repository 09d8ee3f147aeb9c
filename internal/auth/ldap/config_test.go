package ldap

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

const anyGroup = "(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))"

func TestConfig(t *testing.T) {
	f := mount(t)
	if got := f.must(engine.Read, "config", nil); got["url"] != "ldap://127.0.0.1" || got["token_type"] != "default" {
		t.Errorf("before it is written: %v", got)
	}
	if _, err := f.Do(engine.Update, "config", object{"max_page_size": -1}); err != nil { // Terraform's default
		t.Error(err)
	}
	resp, err := f.Do(engine.Update, "config", object{"url": "ldap://ldap.example.com", "bindpass": "s3cret", "token_policies": "p", "request_timeout": "2m", "max_page_size": 0})
	if err != nil || resp == nil || len(resp.Warnings) != 2 {
		t.Fatalf("%+v, %v", resp, err)
	}
	if _, err := f.Do(engine.Update, "config", object{"binddn": "cn=x", "groupattr": "", "connection_timeout": 5}); err != nil {
		t.Fatal(err)
	}
	want := object{
		"url": "ldap://ldap.example.com", "starttls": false, "insecure_tls": false, "certificate": "", "client_tls_cert": "", "tls_min_version": "tls12", "tls_max_version": "tls12",
		"connection_timeout": int64(5), "request_timeout": int64(120), "binddn": "cn=x", "userdn": "", "userattr": "cn", "userfilter": byUserAttr, "upndomain": "", "enable_samaccountname_login": false,
		"discoverdn": false, "deny_null_bind": true, "groupdn": "", "groupfilter": "(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))", "groupattr": "cn",
		"anonymous_group_search": false, "use_token_groups": false, "dereference_aliases": "never", "max_page_size": int64(0), "username_as_alias": false, "case_sensitive_names": false,
		"token_policies": []string{"p"}, "token_ttl": int64(0), "token_max_ttl": int64(0), "token_explicit_max_ttl": int64(0), "token_period": int64(0), "token_no_default_policy": false,
		"alias_metadata": map[string]string{}, "schema": "openldap", "token_num_uses": int64(0), "token_bound_cidrs": []string{}, "token_type": "default",
	}
	if got := f.must(engine.Read, "config", nil); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v\nwant %v", got, want)
	}
	for _, c := range []struct {
		body object
		want string
	}{
		{object{"url": "https://x"}, "url: each URL must look like"},
		{object{"url": "ldap://x/dc=example"}, "without a DN"},
		{object{"url": "ldap://a,"}, "url: each URL must look like"},
		{object{"tls_min_version": "ssl3"}, "tls10, tls11, tls12 or tls13"},
		{object{"tls_min_version": "tls13"}, "cannot be tls12"},
		{object{"certificate": "x"}, "certificate: no PEM certificate"},
		{object{"client_tls_cert": "x"}, "must be a matching pair in PEM format"},
		{object{"userdn": "people"}, "userdn must be a DN"},
		{object{"userattr": "a=b"}, "userattr must be the name"},
		{object{"userfilter": "(uid=ada)"}, "the same user for every name"},
		{object{"userfilter": "(uid={{.UserDN}})"}, "invalid userfilter: unknown variable {{.UserDN}}"},
		{object{"groupfilter": "(member={{.UserDN}}"}, "invalid groupfilter: not a valid LDAP filter"},
		{object{"dereference_aliases": "sometimes"}, "one of [never searching finding always]"},
		{object{"request_timeout": 0}, "at least one second"},
		{object{"max_page_size": 1 << 21}, "at most 1048576"},
		{object{"rotation_period": "24h"}, "rotation_period is not supported"},
		{object{"rotation_schedule": "0 * * * SAT"}, "rotation_schedule is not supported"},
		{object{"token_policies": "root"}, "root"},
	} {
		if _, err := f.Do(engine.Update, "config", c.body); engine.KindOf(err) != engine.Invalid || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v, want %q", c.body, err, c.want)
		}
	}
	if got := f.must(engine.Read, "config", nil); !reflect.DeepEqual(got, want) {
		t.Errorf("after refusals: %v", got)
	}
}

func TestGroupsAndUsers(t *testing.T) {
	f := mount(t)
	f.must(engine.Create, "groups/Domain Admins", object{"policies": "A,b,a"})
	f.must(engine.Create, "users/Ada", object{"policies": []string{"p"}, "groups": "x, y"})
	f.must(engine.Update, "users/ada", object{"policies": "q"})
	for path, want := range map[string]object{"groups/domain admins": {"policies": []string{"a", "b"}}, "users/ADA": {"policies": []string{"q"}, "groups": "x,y"},
		"groups": nil, "users": nil} {
		if want != nil {
			if got := f.must(engine.Read, path, nil); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v", path, got)
			}
		}
	}
	if got := f.must(engine.List, "groups", nil)["keys"]; !reflect.DeepEqual(got, []string{"domain admins"}) {
		t.Errorf("list: %v", got)
	}
	for path, body := range map[string]object{"groups/x": {"policies": "Root"}, "groups/ x": {}, "users/a  b": {}} {
		if _, err := f.Do(engine.Create, path, body); engine.KindOf(err) != engine.Invalid {
			t.Errorf("%s %v: %v", path, body, err)
		}
	}
	f.must(engine.Delete, "users/ADA", nil)
	if _, err := f.Do(engine.Read, "users/ada", nil); !errors.Is(err, engine.ErrNotFound) {
		t.Errorf("deleted: %v", err)
	}
	if _, err := f.Do(engine.Update, "config", object{"case_sensitive_names": true}); err != nil {
		t.Fatal(err)
	}
	f.must(engine.Create, "groups/Ops", object{"policies": "upper"})
	f.must(engine.Create, "groups/ops", object{"policies": "lower"})
	if got := f.must(engine.Read, "groups/Ops", nil); !reflect.DeepEqual(got, object{"policies": []string{"upper"}}) {
		t.Errorf("where case counts: %v", got)
	}
	f.must(engine.Delete, "groups/ops", nil)
	if got := f.must(engine.List, "groups", nil)["keys"]; !reflect.DeepEqual(got, []string{"Ops", "domain admins"}) {
		t.Errorf("list: %v", got)
	}
}

// TestStored holds the stored forms to docs/format/vectors/auth-methods.txt.
func TestStored(t *testing.T) {
	c := fresh()
	c.UserFilter = "" // as earlier releases stored the default
	c.URL, c.Certificate, c.BindDN, c.BindPass, c.NextPass = "ldaps://ldap.example.com", "PEM", "cn=reader,dc=example,dc=com", "s3cret", "n3xt"
	c.UserDN, c.UserAttr, c.GroupDN = "ou=people,dc=example,dc=com", "uid", "ou=groups,dc=example,dc=com"
	c.Token = auth.Token{Policies: []string{"app"}, TTL: 60, BoundCIDRs: []string{}, Type: "default"}
	storagetest.Vectors(t, "../../../docs/format/vectors/auth-methods.txt", c, &entry{Policies: []string{"build"}}, &entry{Policies: []string{}, Groups: []string{"engineers"}},
		&proof{DN: "uid=ada,ou=people,dc=example,dc=com", Groups: []string{"Engineers"}})
}

package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/param"
)

func TestRole(t *testing.T) {
	f := mountMethod(t)
	// As the walkthrough writes it: text, and the old names.
	resp := f.must(t, engine.Create, "role/Longhorn-Role", object{
		"bound_service_account_names": "default", "bound_service_account_namespaces": "longhorn-system",
		"policies": "longhorn-r2-policy", "ttl": "24h",
	})
	if len(resp.Warnings) != 1 || !strings.Contains(resp.Warnings[0], `Role "longhorn-role" has no audience`) {
		t.Errorf("warnings: %v", resp.Warnings)
	}
	const base = `"alias_metadata":{},"alias_name_source":"serviceaccount_uid","bound_service_account_names":["default"],"bound_service_account_namespace_selector":"",` +
		`"bound_service_account_namespaces":["longhorn-system"]`
	if got, want := enginetest.JSON(t, f.must(t, engine.Read, "role/longhorn-role", nil)), `{`+base+`,"policies":["longhorn-r2-policy"],`+
		`"token_bound_cidrs":[],"token_explicit_max_ttl":0,"token_max_ttl":0,"token_no_default_policy":false,"token_num_uses":0,"token_period":0,`+
		`"token_policies":["longhorn-r2-policy"],"token_ttl":86400,"token_type":"default","ttl":86400}`; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	// A second write changes what it names; a new name takes an old one's place.
	if resp := f.must(t, engine.Update, "role/longhorn-role", object{"token_ttl": 60, "token_policies": []string{"B", "a", "b"}, "audience": "vault", "period": "1h"}); resp != nil {
		t.Errorf("warnings: %v", resp.Warnings)
	}
	if got, want := enginetest.JSON(t, f.must(t, engine.Read, "role/longhorn-role", nil)), `{"alias_metadata":{},"alias_name_source":"serviceaccount_uid","audience":"vault",`+
		base[len(`"alias_metadata":{},"alias_name_source":"serviceaccount_uid",`):]+`,"period":3600,`+
		`"token_bound_cidrs":[],"token_explicit_max_ttl":0,"token_max_ttl":0,"token_no_default_policy":false,"token_num_uses":0,"token_period":3600,`+
		`"token_policies":["B","a","b"],"token_ttl":60,"token_type":"default"}`; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}

	f.must(t, engine.Create, "role/argocd", object{"bound_service_account_names": []string{"argocd-*"}, "bound_service_account_namespaces": "*", "ttl": "9999h"})
	if got := f.must(t, engine.List, "role", object{"after": "argocd", "limit": 1}).Data; !reflect.DeepEqual(got, object{"keys": []string{"longhorn-role"}}) {
		t.Errorf("a page: %v", got)
	}
	if got := f.must(t, engine.List, "role", nil).Data; !reflect.DeepEqual(got, object{"keys": []string{"argocd", "longhorn-role"}}) {
		t.Errorf("list: %v", got)
	}
	f.must(t, engine.Delete, "role/argocd", nil)
	f.must(t, engine.Delete, "role/longhorn-role", nil)
	for _, op := range []engine.Operation{engine.Read, engine.List} {
		path := map[engine.Operation]string{engine.Read: "role/argocd", engine.List: "role/"}[op]
		if _, err := f.Do(op, path, nil); !errors.Is(err, engine.ErrNotFound) {
			t.Errorf("%s %s after the deletes: %v", op, path, err)
		}
	}
}

func TestRoleErrors(t *testing.T) {
	f := mountMethod(t)
	for _, c := range []struct {
		more object
		want string
	}{
		{object{"bound_service_account_names": ""}, `"bound_service_account_names" cannot be empty`},
		{object{"bound_service_account_namespaces": []string{}}, `"bound_service_account_namespaces" cannot be empty`},
		{object{"bound_service_account_names": "*,a"}, `cannot mix "*" with other values`},
		{object{"bound_service_account_namespaces": "a,*"}, `cannot mix "*" with other values`},
		{object{"bound_service_account_namespace_selector": `{"matchLabel":{"a":"b"}}`}, "only the fields matchLabels"},
		{object{"alias_name_source": "name"}, `invalid alias_name_source "name"; it must be serviceaccount_uid or serviceaccount_name`},
		{object{"token_type": "root"}, `invalid 'token_type' value "root"`},
		{object{"token_type": "batch", "num_uses": 1}, "cannot be 'batch' with 'token_num_uses'"},
		{object{"token_type": "batch", "token_period": 1}, "cannot be 'batch' with 'token_period'"},
		{object{"token_num_uses": -1}, "cannot be negative"},
		{object{"ttl": "2h", "max_ttl": "1h"}, "'token_ttl' cannot be greater than 'token_max_ttl'"},
		{object{"ttl": "-1s"}, "cannot be negative"},
		{object{"policies": "Root"}, `cannot grant the policy "root"`},
		{object{"token_bound_cidrs": "10.0.0.0/33"}, "not an IP address or a CIDR block"},
	} {
		body := object{"bound_service_account_names": "a", "bound_service_account_namespaces": "b"}
		for k, v := range c.more {
			body[k] = v
		}
		_, err := f.Do(engine.Create, "role/x", body)
		wantError(t, fmt.Sprint(c.more), err, engine.Invalid, c.want)
	}
}

func TestRoleAdmits(t *testing.T) {
	r := &role{Names: []string{"default", "app-*"}, Namespaces: []string{"prod", "*-dev"}}
	for _, c := range []struct{ namespace, name, want string }{
		{"prod", "default", ""},
		{"a-dev", "app-1", ""},
		{"prod", "other", "service account name not authorized"},
		{"prod", "", "service account name not authorized"},
		{"dev", "default", "namespace not authorized"},
		{"prod2", "default", "namespace not authorized"},
		{"", "default", "namespace not authorized"},
	} {
		err := r.admits(account{Namespace: c.namespace, Name: c.name})
		if c.want == "" && err != nil {
			t.Errorf("%s/%s: %v", c.namespace, c.name, err)
		}
		if c.want != "" {
			wantError(t, c.namespace+"/"+c.name, err, engine.Denied, c.want)
		}
	}
	if err := (&role{Names: []string{"*"}, Namespaces: []string{"*"}}).admits(account{"any", "any", ""}); err != nil {
		t.Error(err)
	}
}

// FuzzRole: what a role write takes can be stored, read and written again, and
// admits nobody by an empty list.
func FuzzRole(f *testing.F) {
	f.Add([]byte(`{"bound_service_account_names":"a","bound_service_account_namespaces":["b"],"policies":"x,y","ttl":"24h","token_bound_cidrs":"::1"}`))
	f.Add([]byte(`{"bound_service_account_names":["*"],"bound_service_account_namespaces":"*","token_type":"batch","token_num_uses":0}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		d, _, err := engine.Decode(param.Fields[role](), body, nil, map[string]string{"name": "x"})
		if err != nil {
			return
		}
		r := &role{AliasSource: aliasByUID}
		if r.update(d) != nil {
			return
		}
		b, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		again, err := collection.FromJSON[role]("kubernetes role")(b)
		if err != nil {
			t.Fatal(err)
		}
		if err := again.update(d); err != nil {
			t.Errorf("the same body is refused the second time: %v", err)
		}
		if len(r.Names) == 0 || len(r.Namespaces) == 0 || again.admits(account{}) == nil {
			t.Errorf("%+v is bound to nobody", r)
		}
		g := again.Token.Grant()
		if g.TTL < 0 || g.MaxTTL < 0 || g.Period < 0 || g.NumUses < 0 {
			t.Errorf("a negative grant: %+v", g)
		}
	})
}

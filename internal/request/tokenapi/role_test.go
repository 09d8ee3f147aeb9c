package tokenapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestTokenRoleAPI(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Fails(engine.NotFound, "", s.Root, engine.List, "auth/token/roles", "")
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "auth/token/roles/nomad", "")
	s.Fails(engine.Invalid, "unknown role nomad", s.Root, engine.Update, "auth/token/create/nomad", "")
	s.Must(s.Root, engine.Update, "auth/token/roles/nomad", `{"allowed_policies":"Dev,test","allowed_policies_glob":["app-*"],"disallowed_policies":"x",
		"disallowed_policies_glob":"y*","allowed_entity_aliases":["Web"],"orphan":true,"renewable":false,"path_suffix":"v1","token_bound_cidrs":"10.0.0.0/8",
		"explicit_max_ttl":"1h","period":"30m","token_num_uses":9,"token_no_default_policy":true,"token_type":"service"}`)
	want := map[string]any{"name": "nomad", "allowed_policies": "[dev test]", "allowed_policies_glob": "[app-*]", "disallowed_policies": "[x]", "disallowed_policies_glob": "[y*]",
		"allowed_entity_aliases": "[web]", "orphan": true, "renewable": false, "path_suffix": "v1", "token_bound_cidrs": "[10.0.0.0/8]", "explicit_max_ttl": 3600.0,
		"token_explicit_max_ttl": 3600.0, "period": 1800.0, "token_period": 1800.0, "token_num_uses": 9.0, "token_no_default_policy": true, "token_type": "service"}
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "auth/token/roles/nomad", ""))
	for name, v := range want {
		if fmt.Sprint(got[name]) != fmt.Sprint(v) {
			t.Errorf("%s is %v, want %v", name, got[name], v)
		}
	}
	if len(got) != len(want) {
		t.Errorf("%d fields, want %d: %v", len(got), len(want), got)
	}
	if resp := s.Must(s.Root, engine.Update, "auth/token/roles/nomad", `{"token_period":60,"period":"1m"}`); !resp.Empty {
		t.Errorf("both names have the same value, but the response warns: %q", resp.Warnings)
	}
	// What is not named stays; the new name counts before the old.
	s.Must(s.Root, engine.Update, "auth/token/roles/nomad", `{"token_period":60,"period":90}`)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "auth/token/roles/nomad", "")); got["period"] != 60.0 || got["path_suffix"] != "v1" {
		t.Errorf("updated to %v", got)
	}
	for body, text := range map[string]string{
		`{"token_type":"periodic"}`:                  "invalid 'token_type'",
		`{"token_type":"batch","token_period":"1h"}`: "'token_period'",
		`{"token_type":"batch","token_num_uses":1}`:  "'token_num_uses'",
		`{"token_num_uses":-1}`:                      "cannot be negative",
		`{"path_suffix":"a/b"}`:                      "path_suffix",
		`{"token_bound_cidrs":["10.0.0.0/33"]}`:      "token_bound_cidrs",
	} {
		s.Fails(engine.Invalid, text, s.Root, engine.Update, "auth/token/roles/bad", body)
	}
	if got := activetest.Data(t, s.Must(s.Root, engine.List, "auth/token/roles", "")); fmt.Sprint(got["keys"]) != "[nomad]" {
		t.Errorf("roles are %v", got)
	}
	s.Must(s.Root, engine.Delete, "auth/token/roles/nomad", "")
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "auth/token/roles/nomad", "")
}

// A role gives what its maker lacks, and no more than it lists.
func TestTokenRolePolicies(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	maker := s.Grant("maker", `path "auth/token/create/*" { capabilities = ["update"] }`)
	for _, c := range []struct{ role, asks, want string }{
		{`{"allowed_policies":"a,b"}`, `{}`, "[a b default]"},
		{`{"allowed_policies":"a,b"}`, `{"policies":"b"}`, "[b default]"},
		{`{"allowed_policies":"a,b"}`, `{"policies":"b","no_default_policy":true}`, "[b]"},
		{`{"allowed_policies":"a,b","token_no_default_policy":true}`, `{}`, "[a b]"},
		{`{"allowed_policies":"a,b","disallowed_policies":"default"}`, `{}`, "[a b]"},
		{`{"allowed_policies":"a,b","disallowed_policies_glob":"def*"}`, `{}`, "[a b]"},
		{`{"allowed_policies":"a"}`, `{"policies":"a,c"}`, "the role does not allow the policy"},
		{`{"allowed_policies":"a,b","disallowed_policies":"b"}`, `{"policies":"b"}`, `"b" is disallowed`},
		{`{"allowed_policies_glob":"app-*-read"}`, `{"policies":"app-x-y-read"}`, "[app-x-y-read default]"},
		{`{"allowed_policies_glob":"app-*-read"}`, `{"policies":"app-read"}`, "the role does not allow the policy"},
		{`{"disallowed_policies_glob":"*secret*"}`, `{"policies":"topsecrets"}`, "is disallowed"},
		{`{"disallowed_policies":"x"}`, `{"policies":"y"}`, "[default y]"},
		{`{"disallowed_policies":"x"}`, `{"policies":"root"}`, "only a root token can grant"},
		{`{}`, `{}`, "[default maker]"},
		{`{}`, `{"no_default_policy":true}`, "[maker]"},
		{`{}`, `{"no_default_policy":true,"policies":"Default,maker"}`, "[maker]"},
		{`{}`, `{"no_default_policy":true,"policies":"default"}`, "[]"},
		{`{"token_no_default_policy":true}`, `{}`, "[maker]"},
		{`{"allowed_policies":"a,default"}`, `{"no_default_policy":true}`, "[a]"},
		{`{"allowed_policies":"a,default","token_no_default_policy":true}`, `{}`, "[a default]"},
		{`{"disallowed_policies":"maker"}`, `{}`, `"maker" is disallowed`},
		{`{"allowed_policies":"root"}`, `{}`, "only a root token can grant"},
	} {
		s.Must(s.Root, engine.Delete, "auth/token/roles/r", "")
		s.Must(s.Root, engine.Update, "auth/token/roles/r", c.role)
		resp, err := s.Do(maker, engine.Update, "auth/token/create/r", c.asks)
		switch {
		case err != nil && !strings.Contains(err.Error(), c.want):
			t.Errorf("%s %s: %v, want %s", c.role, c.asks, err, c.want)
		case err == nil && fmt.Sprint(resp.Auth.Token.Policies) != c.want:
			t.Errorf("%s %s gives %v, want %s", c.role, c.asks, resp.Auth.Token.Policies, c.want)
		}
	}
}

func TestTokenRoleShapes(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	maker := s.Grant("maker", `path "auth/token/create/*" { capabilities = ["update"] }`)
	s.Must(s.Root, engine.Update, "auth/token/roles/r", `{"allowed_policies":"a","orphan":true,"renewable":false,"path_suffix":"v2","token_period":"1h",
		"token_explicit_max_ttl":"3h","token_num_uses":7,"token_bound_cidrs":"10.0.0.0/24"}`)
	_, got := s.Create(maker, "create/r", `{"explicit_max_ttl":"2h","num_uses":9}`)
	for name, want := range map[string]any{"orphan": true, "renewable": false, "path": "auth/token/create/r/v2", "period": 3600.0, "creation_ttl": 3600.0,
		"explicit_max_ttl": 7200.0, "num_uses": 7.0, "bound_cidrs": []any{"10.0.0.0/24"}, "role": "r", "type": "service"} {
		if fmt.Sprint(got[name]) != fmt.Sprint(want) {
			t.Errorf("%s is %v, want %v", name, got[name], want)
		}
	}
	s.Fails(engine.Invalid, "period needs sudo", maker, engine.Update, "auth/token/create/r", `{"period":"1h"}`)
	if _, got := s.Create(maker, "create/r", `{"no_parent":true}`); got["orphan"] != true {
		t.Errorf("asked for an orphan: %v", got)
	}
	s.Must(s.Root, engine.Update, "auth/token/roles/child", `{"allowed_policies":"a","orphan":false}`)
	if _, got := s.Create(maker, "create/child", `{"no_parent":true}`); got["orphan"] != false {
		t.Errorf("the role decides whose child it is: %v", got)
	}
	s.Must(s.Root, engine.Update, "auth/token/roles/batch", `{"allowed_policies":"a","token_type":"default-batch","token_period":"1h"}`)
	if _, got := s.Create(maker, "create/batch", `{}`); got["type"] != "service" || got["period"] != 3600.0 {
		t.Errorf("a periodic token of a role for batch tokens: %v", got)
	}
	s.Fails(engine.Invalid, "invalid 'entity_alias' value", maker, engine.Update, "auth/token/create/r", `{"entity_alias":"web"}`)
	s.Fails(engine.Invalid, "entity_alias needs a token role", s.Root, engine.Update, "auth/token/create", `{"entity_alias":"web"}`)

	for _, c := range []struct{ role, asked, want string }{
		{"default-service", "", "service"}, {"default-service", "batch", "batch"}, {"default-batch", "", "batch"}, {"default-batch", "service", "service"},
		{"service", "batch", "service"}, {"batch", "service", "batch"},
	} {
		s.Must(s.Root, engine.Update, "auth/token/roles/t", `{"allowed_policies":"a","token_type":"`+c.role+`"}`)
		if _, got := s.Create(maker, "create/t", `{"type":"`+c.asked+`"}`); got["type"] != c.want {
			t.Errorf("%s asked for %q gives %v", c.role, c.asked, got["type"])
		}
	}
	s.Fails(engine.Invalid, "invalid 'type' value", maker, engine.Update, "auth/token/create/t", `{"type":"other"}`)
}

// A bound token cannot make itself a free one.
func TestChildrenInheritBoundCIDRs(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.SetUpFixtures()
	s.Must(s.Root, engine.Update, "sys/policy/maker", `{"policy":`+activetest.Quote(`path "auth/token/create*" { capabilities = ["update", "sudo"] }`)+`}`)
	bound, _ := s.Login(`{"policies":"maker","cidrs":"10.0.0.0/16"}`)
	for _, body := range []string{`{}`, `{"no_parent":true}`, `{"type":"batch"}`} {
		if _, got := s.Create(bound, "create", body); fmt.Sprint(got["bound_cidrs"]) != "[10.0.0.0/16]" {
			t.Errorf("%s: the child is bound to %v", body, got["bound_cidrs"])
		}
	}
}

func TestNoDefaultPolicyWithInheritedPolicies(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	maker := s.Grant("maker", `path "auth/token/create*" { capabilities = ["update", "sudo"] }`)
	for _, path := range []string{"auth/token/create", "auth/token/create-orphan"} {
		for _, kind := range []string{"service", "batch"} {
			resp := s.Must(maker, engine.Update, path, `{"no_default_policy":true,"type":"`+kind+`"}`)
			if got := fmt.Sprint(resp.Auth.Token.Policies); got != "[maker]" {
				t.Errorf("%s, %s: %s", path, kind, got)
			}
		}
	}
}

package discovery_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

func TestUsable(t *testing.T) {
	s := start(t)
	s.Must(s.Root, engine.Update, "sys/namespaces/team", "{}")
	s.Must(s.Root, engine.Update, "team/sys/mounts/secret", `{"type": "kv-v2"}`)
	for _, c := range []struct{ namespace, rules, want string }{
		{"", "nothing/* read", ""},
		{"", "secret/data/teams/pay/* read create|secret/metadata/teams/pay/* list", "secret/teams/pay/*: read, create, list"},
		{"", "secret/app read", ""}, // not a path of KV version 2
		{"", "old/app read|old/dir list|secret/metadata list", "old/app: read|old/dir/: list|secret/: list"},
		{"", "secret/data/+/db read|secret/data/app-* patch", "secret/+/db: read|secret/app-*: patch"},
		{"", "sec* read", "secret/*: read"},
		{"", "pki/issue/web update|pki/sign/web read", "pki/roles/web: issue a certificate"},
		{"", `pki/sign/+ update; required_parameters = ["ttl"]`, "pki/roles/*: sign a CSR"},
		{"", "transit/+/k1 update|transit/decrypt/k1 deny|transit/sign/* deny", "transit/keys/k1: encrypt, rewrap, verify, compute an HMAC, create"},
		{"", "transit/datakey/wrapped/k1 update", "transit/keys/k1: generate a wrapped data key"},
		{"", "+/issue/web update|pki/* deny", "old/issue/web: update"},
		{"", "pki/roles/app-* create", "pki/roles/app-*: create"},
		{"", "auth/approle/role/ci/secret-id update", "auth/approle/role/ci: generate a secret ID"},
		{"team/", "secret/data/a read|team/secret/data/b read|+/secret/data/c read", "secret/b: read|secret/c: read"},
	} {
		var got []string
		for _, item := range s.usable(s.token(strings.Split(c.rules, "|")...), c.namespace) {
			got = append(got, pathOf(item.Item)+": "+strings.Join(item.Actions, ", "))
		}
		expect(t, c.rules, []string{strings.Join(got, "|")}, c.want)
	}
}

func TestDenyClosesOpenRoutes(t *testing.T) {
	s := start(t)
	for path, op := range map[string]engine.Operation{
		"sys/internal/ui/search": engine.Update, "sys/internal/ui/usable": engine.Read, "sys/internal/specs/openapi": engine.Read,
	} {
		const body = `{"query": "a"}`
		s.Must(s.token(), op, path, body)
		if _, err := s.Do("", op, path, body); err == nil {
			t.Errorf("%s needs no token", path)
		}
		for _, rule := range []string{path, "sys/internal/*"} {
			token := s.token(rule + " deny")
			if _, err := s.Do(token, op, path, body); !errors.Is(err, gateway.ErrForbidden) {
				t.Errorf("%s with %s denied: %v", path, rule, err)
			}
			if _, err := s.Do(token, op, path+"/", body); err == nil {
				t.Errorf("a final slash bypasses the denial of %s", rule)
			}
		}
	}
}

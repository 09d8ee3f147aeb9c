package server

import (
	"net/http"
	"strings"
	"testing"
)

// tokenWith returns a token that has these rules, and not the default policy.
func (s *fullServer) tokenWith(name, rules string) string {
	s.write("sys/policies/acl/"+name, map[string]any{"policy": rules})
	s.write("auth/token/create", map[string]any{"id": name, "policies": []string{name}, "no_default_policy": true})
	return name
}

func TestDenyClosesRoutesThatNeedNoGrant(t *testing.T) {
	s := startFullServer(t)
	const grant = `path "secret/*" { capabilities = ["read"] }` + "\n"
	plain, denied := s.tokenWith("plain", grant), s.tokenWith("denied", grant+`path "*" { capabilities = ["deny"] }`)
	for request, closes := range map[string]bool{
		"GET sys/internal/ui/resultant-acl":          true,
		"GET sys/internal/ui/usable":                 true,
		"POST sys/internal/ui/search":                true,
		"GET sys/internal/specs/openapi":             true,
		"GET sys/access/explain-self?path=secret/a":  true,
		"GET sys/events/follow/kv*":                  true,
		"POST sys/kubernetes/report":                 true,
		"GET sys/kubernetes/consumers/secret/data/a": true,
		"GET sys/internal/ui/mounts":                 false, // as in Vault
		"GET sys/internal/ui/mounts/secret":          false,
		"GET sys/internal/ui/namespaces":             false,
	} {
		method, path, _ := strings.Cut(request, " ")
		if w := s.send(method, path, plain, ""); w.Code == http.StatusForbidden {
			t.Errorf("%s without a deny rule: %s", request, w.Body)
		}
		if w := s.send(method, path, denied, ""); (w.Code == http.StatusForbidden) != closes {
			t.Errorf("%s with a deny rule: %d %.200s", request, w.Code, w.Body)
		}
	}
}

func TestMountDescriptionIsHiddenFromTokensThatCannotUseIt(t *testing.T) {
	s := startFullServer(t)
	const description = "payroll of the Lisbon office"
	s.write("sys/namespaces/team", nil)
	for _, path := range []string{"sys/mounts/private", "team/sys/mounts/private"} {
		s.write(path, map[string]any{"type": "kv", "description": description})
	}
	s.write("sys/auth/private", map[string]any{"type": "userpass", "description": description})
	s.write("sys/auth/listed", map[string]any{"type": "userpass", "description": "for everyone", "config": map[string]any{"listing_visibility": "unauth"}})
	outsider := s.tokenWith("outsider", `path "secret/*" { capabilities = ["read"] }`)
	user, tenant := s.tokenWith("user", `path "private/a" { capabilities = ["read"] }`), s.tokenWith("tenant", `path "team/private/a" { capabilities = ["read"] }`)
	for path, reader := range map[string]string{
		"private/?help=1": user, "private?help=1": user, "team/private/?help=1": tenant, "auth/private/?help=1": "", "private/a?help=1": "",
		"sys/internal/ui/mounts": user, "sys/internal/ui/mounts/private": user, "sys/internal/specs/openapi": "",
	} {
		for _, token := range []string{outsider, user, tenant} {
			if w := s.send(http.MethodGet, path, token, ""); strings.Contains(w.Body.String(), description) != (token == reader) {
				t.Errorf("%s as %s: %d %.200s", path, token, w.Code, w.Body)
			}
		}
	}
	for path, want := range map[string]string{"auth/listed/?help=1": "for everyone", "auth/private/?help=1": "login/{username}"} {
		if w := s.send(http.MethodGet, path, outsider, ""); !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: %d %.200s", path, w.Code, w.Body)
		}
	}
}

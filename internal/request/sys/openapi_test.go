package sys_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// document is the OpenAPI document as token sees it.
func document(s *activetest.Server, token, query string) map[string]any {
	s.T.Helper()
	req := &gateway.Request{ID: "id", Operation: engine.Read, Path: "sys/internal/specs/openapi", Token: token}
	if query != "" {
		name, value, _ := strings.Cut(query, "=")
		req.Query = map[string][]string{name: {value}}
	}
	resp, err := s.Serve(s.T.Context(), req)
	if err != nil {
		s.T.Fatal(err)
	}
	var doc map[string]any
	if err := json.Unmarshal(resp.Raw.Body, &doc); err != nil {
		s.T.Fatal(err)
	}
	return doc
}

// Every path parameter is described, every operation has an id of its own, and
// every reference leads somewhere.
func TestOpenAPIIsWhole(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/mounts/secret", `{"type":"kv-v2"}`)
	s.Must(s.Root, engine.Update, "sys/auth/in/here", `{"type":"login"}`)
	for _, query := range []string{"", "generic_mount_paths=true"} {
		doc := document(s, s.Root, query)
		paths := doc["paths"].(map[string]any)
		schemas := doc["components"].(map[string]any)["schemas"].(map[string]any)
		ids := map[string]string{}
		for path, item := range paths {
			described := map[string]bool{}
			for _, p := range list(item.(map[string]any)["parameters"]) {
				if p := p.(map[string]any); p["in"] == "path" {
					described[p["name"].(string)] = true
				}
			}
			for seg := range strings.SplitSeq(path, "/") {
				if name, ok := strings.CutPrefix(seg, "{"); ok && !described[strings.TrimSuffix(name, "}")] {
					t.Errorf("%s: parameter %s is not described", path, seg)
				}
			}
			for method, op := range item.(map[string]any) {
				o, ok := op.(map[string]any)
				if !ok {
					continue
				}
				id := o["operationId"].(string)
				if other, taken := ids[id]; taken {
					t.Errorf("%s %s and %s are both called %s", method, path, other, id)
				}
				ids[id] = path
				if body, ok := o["requestBody"].(map[string]any); ok {
					for _, c := range body["content"].(map[string]any) {
						ref := c.(map[string]any)["schema"].(map[string]any)["$ref"].(string)
						if schemas[strings.TrimPrefix(ref, "#/components/schemas/")] == nil {
							t.Errorf("%s %s: no schema %s", method, path, ref)
						}
					}
				}
			}
		}
		want := []string{"/secret/data/{path}", "/auth/in/here/login", "/auth/token/create", "/sys/mounts/{path}", "/sys/health", "/sys/unseal", "/sys/rekey/init"}
		if query != "" {
			want = []string{"/{secret_mount_path}/data/{path}", "/auth/{in_here_mount_path}/login", "/auth/token/create", "/sys/mounts/{path}"}
		}
		for _, p := range want {
			if paths[p] == nil {
				t.Errorf("%q: no path %s", query, p)
			}
		}
	}
	login := document(s, s.Root, "")["paths"].(map[string]any)["/auth/in/here/login"].(map[string]any)
	if login["x-vault-unauthenticated"] != true {
		t.Errorf("login: %v", login)
	}
}

func list(v any) []any {
	out, _ := v.([]any)
	return out
}

// A caller is told of no mount that its policies do not reach.
func TestOpenAPIByPolicy(t *testing.T) {
	t.Parallel()
	s := activetest.Start(t)
	s.Must(s.Root, engine.Update, "sys/mounts/seen", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/mounts/hidden", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/policies/acl/p", `{"policy":"path \"seen/*\" { capabilities = [\"read\"] }\npath \"sys/internal/specs/openapi\" { capabilities = [\"read\"] }"}`)
	token := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["p"],"no_default_policy":true}`).Auth.ClientToken
	seen, hidden := false, false
	for path := range document(s, token, "")["paths"].(map[string]any) {
		seen = seen || strings.HasPrefix(path, "/seen/")
		hidden = hidden || strings.Contains(path, "hidden")
	}
	if !seen || hidden {
		t.Errorf("seen: %v, hidden: %v", seen, hidden)
	}
	s.Fails(engine.Denied, "permission denied", "", engine.Read, "sys/internal/specs/openapi", "")
}

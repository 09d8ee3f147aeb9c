package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// tokenWithRules returns a token that may do everything, subject to these parameter rules.
func (s *fullServer) tokenWithRules(rules map[string]any) string {
	s.t.Helper()
	rule := map[string]any{"capabilities": []string{"create", "read", "update", "patch", "delete", "list", "sudo", "subscribe"}}
	maps.Copy(rule, rules)
	name := fmt.Sprintf("rules-%d", len(toJSON(rule)))
	s.write("sys/policy/"+name, map[string]any{"policy": toJSON(map[string]any{"path": map[string]any{"*": rule}})})
	var created struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err := json.Unmarshal(s.write("auth/token/create", map[string]any{"policies": name, "no_default_policy": true}), &created); err != nil {
		s.t.Fatal(err)
	}
	return created.Auth.Token
}

// sendMultipart posts params as the fields of a form, followed by a snapshot.
func (s *fullServer) sendMultipart(path, token string, params map[string]any) *httptest.ResponseRecorder {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for name, value := range params {
		_ = form.WriteField(name, fmt.Sprint(value)) // a Buffer takes everything
	}
	_ = form.WriteField("snapshot", "not a snapshot")
	form.Close()
	return s.send(http.MethodPost, path, token, body.String(), "Content-Type", form.FormDataContentType())
}

// sendEveryWay sends params in each encoding from which the operation reads them.
func (s *fullServer) sendEveryWay(o apiOperation, token string, params map[string]any) map[string]*httptest.ResponseRecorder {
	path := o.examplePath()
	if strings.HasSuffix(path, "snapshot-import") {
		return map[string]*httptest.ResponseRecorder{"multipart": s.sendMultipart(path, token, params)}
	}
	responses := map[string]*httptest.ResponseRecorder{"JSON": s.send(o.method, path, token, toJSON(params))}
	switch {
	case path == "sys/monitor": // a stream, which reads no body
		responses = map[string]*httptest.ResponseRecorder{"query": s.send(o.method, path+toQuery(params), token, "")}
	case o.method != http.MethodPost && o.method != http.MethodPatch:
		responses["query"] = s.send(o.method, path+toQuery(params), token, "")
	case o.method == http.MethodPost:
		responses["form"] = s.send(o.method, path, token, toQuery(params)[1:], "Content-Type", "application/x-www-form-urlencoded")
	}
	return responses
}

// takesToken matches the routes that need no token, but check one if it is sent.
var takesToken = regexp.MustCompile(`/authorize$|^sys/internal/ui/mounts$`)

func TestParameterRulesCoverEveryRoute(t *testing.T) {
	race.SkipSlow(t)
	s := startFullServer(t)
	all, denied := s.operations(), map[string]any{}
	for _, o := range all {
		for name := range o.params {
			denied[name] = []any{}
		}
	}
	tokens := map[string]string{
		"denied_parameters":  s.tokenWithRules(map[string]any{"denied_parameters": denied}),
		"allowed_parameters": s.tokenWithRules(map[string]any{"allowed_parameters": map[string]any{"none": []any{}}}),
	}
	checked := 0
	for _, o := range all {
		if o.public && !takesToken.MatchString(o.path) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(o.params)) {
			for rule, token := range tokens {
				if rule == "allowed_parameters" && o.method == "LIST" && slices.Contains([]string{"after", "limit", "exclude_deleted", "allowed_client_id"}, name) {
					continue // they only omit names, so they need no entry
				}
				if rule == "allowed_parameters" && o.method == "GET" && slices.Contains([]string{"exclude_custom_metadata", "only_key"}, name) {
					continue // likewise
				}
				for encoding, w := range s.sendEveryWay(o, token, map[string]any{name: "1"}) {
					if checked++; w.Code != http.StatusForbidden {
						t.Errorf("%s %s: %s does not apply to %s as %s: %d %.100s", o.method, o.path, rule, name, encoding, w.Code, w.Body)
					}
				}
			}
		}
	}
	if checked < 4000 {
		t.Errorf("only %d requests were sent", checked)
	}
	for _, path := range []string{"secret/metadata?limit=10&after=a", "secret/metadata?exclude_deleted=true", "identity/oidc/provider?allowed_client_id=a"} {
		if w := s.send("LIST", path, tokens["allowed_parameters"], ""); w.Code == http.StatusForbidden {
			t.Errorf("LIST %s: %d %s", path, w.Code, w.Body)
		}
	}
	if w := s.send("GET", "secret/data/x?exclude_custom_metadata=true", tokens["allowed_parameters"], ""); w.Code == http.StatusForbidden {
		t.Errorf("a read without custom metadata: %d %s", w.Code, w.Body)
	}
	for rule, token := range tokens { // the tokens are refused for their parameters only
		for _, request := range []string{"GET sys/mounts", "GET sys/policies/acl?list=true", "DELETE secret/data/x?unused=1", "POST auth/token/create", "GET sys/internal/ui/mounts/secret"} {
			method, path, _ := strings.Cut(request, " ")
			if w := s.send(method, path, token, ""); w.Code >= 300 {
				t.Errorf("%s, %s: %d %s", rule, request, w.Code, w.Body)
			}
		}
	}
}

// Routes that read their parameters themselves must read what the policy saw.
func TestParameterRulesOnStreams(t *testing.T) {
	s := startFullServer(t)
	const importPath = "sys/storage/raft/snapshot-import"
	dryRunOnly := s.tokenWithRules(map[string]any{"required_parameters": []string{"dry_run"}, "allowed_parameters": map[string]any{"dry_run": []any{true}}})
	for value, want := range map[string]int{"true": 400, "1": 400, "false": 403, "F": 403} { // 400: it got as far as the snapshot
		if w := s.sendMultipart(importPath, dryRunOnly, map[string]any{"dry_run": value}); w.Code != want {
			t.Errorf("dry_run=%s: %d %s", value, w.Code, w.Body)
		}
	}
	if w := s.sendMultipart(importPath, dryRunOnly, nil); w.Code != 403 {
		t.Errorf("without dry_run: %d %s", w.Code, w.Body)
	}
	token := s.tokenWithRules(map[string]any{"denied_parameters": map[string]any{"log_level": []any{"trace"}, "secret_shares": []any{}}})
	if w := s.send("GET", "sys/monitor?log_level=trace&log_level=info", token, ""); w.Code != 403 {
		t.Errorf("a repeated parameter: %d %s", w.Code, w.Body)
	}
	if w := s.send("POST", "sys/rekey/init", token, `{"ſecret_shares":1,"secret_threshold":1}`); w.Code != 403 {
		t.Errorf("a name that encoding/json folds: %d %s", w.Code, w.Body)
	}
}

// The route is open to every token, and its handler asks the policies.
func TestAuthorizeNeedsRequiredParameters(t *testing.T) {
	s := startFullServer(t)
	s.write("identity/oidc/client/x", map[string]any{"assignments": "allow_all", "redirect_uris": "http://localhost/cb"})
	s.write("identity/oidc/provider/x", map[string]any{"allowed_client_ids": "*", "issuer": "https://example.com"})
	var client struct {
		Data struct {
			ID string `json:"client_id"`
		}
	}
	if err := json.Unmarshal(s.send("GET", "identity/oidc/client/x", s.root, "").Body.Bytes(), &client); err != nil {
		t.Fatal(err)
	}
	token := s.tokenWithRules(map[string]any{"required_parameters": []string{"nonce"}})
	params := map[string]any{"client_id": client.Data.ID, "scope": "openid", "response_type": "code", "redirect_uri": "http://localhost/cb"}
	for _, deniedByPolicy := range []bool{true, false} {
		w := s.sendParams("POST", "identity/oidc/provider/x/authorize", token, params)
		if strings.Contains(w.Body.String(), "policies do not allow") != deniedByPolicy {
			t.Errorf("%v: %d %s", params, w.Code, w.Body)
		}
		params["nonce"] = "n"
	}
}

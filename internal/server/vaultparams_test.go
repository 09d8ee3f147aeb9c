package server

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/race"
)

const vaultParametersFile = "testdata/vault-parameters.txt"

var vaultOpenAPI = flag.String("vault-openapi", "", "rewrite "+vaultParametersFile+" from this OpenAPI document of Vault")

// withoutEffect matches the help of a parameter that is declared, but does not do what it does in Vault.
var withoutEffect = regexp.MustCompile(`(?i)^(not supported|refused|kept for compatibility|without effect|accepted but ignored)|not supported( yet)?[.:]|no effect here`)

// narrowsAccess matches the names of parameters that may never be ignored.
var narrowsAccess = regexp.MustCompile(`^(allowed|denied|disallowed|bound|required?|permitted|excluded|exclude)_|_(cidrs?|ranges|policy|policies|uses|ttl)$`)

// Every parameter that Vault has on one of our routes works, is refused by name, or was reviewed as harmless.
func TestVaultParameters(t *testing.T) {
	race.SkipSlow(t)
	if *vaultOpenAPI != "" {
		writeVaultParameters(t)
	}
	checkParameters(t, vaultParametersFile, "testdata/harmless-parameters.txt", 1500)
}

// The same applies to the parameters that OpenBao added.
func TestOpenBaoParameters(t *testing.T) {
	race.SkipSlow(t)
	checkParameters(t, "testdata/openbao-parameters.txt", "testdata/openbao-harmless-parameters.txt", 80)
}

// checkParameters checks the parameters in a file. At least atLeast of them must be on routes that we have.
func checkParameters(t *testing.T, file, harmlessFile string, atLeast int) {
	s := startFullServer(t)
	csr := s.createFixtures()
	find, harmless, checked := operationFinder(t, s.operations()), readHarmless(t, harmlessFile), 0
	for _, line := range readLines(t, file) {
		words := strings.Fields(line)
		method, path := words[0], pathParameter.ReplaceAllString(words[1], "x")
		ours := find(method, path)
		if ours == nil || !ours.succeeds {
			continue
		}
		for _, name := range words[2:] {
			checked++
			if schema := ours.params[name]; schema != nil && !withoutEffect.MatchString(schema.Description) || strings.Contains(ours.path, "{"+name+"}") {
				continue
			}
			if harmless.has(path, name) || strings.HasSuffix(name, "_snapshot_id") { // TestSnapshotsOnEveryRoute checks those
				continue
			}
			params := ours.example(name)
			params["csr"], params["common_name"] = csr, "example.com"
			w := s.send(method, path+toQuery(params), s.root, toJSON(params))
			if w.Code != http.StatusBadRequest || !strings.Contains(strings.ToLower(w.Body.String()), name) {
				t.Errorf("%s %s: %s neither works nor is refused by name: %d %.100s", method, words[1], name, w.Code, w.Body)
			}
		}
	}
	if checked < atLeast {
		t.Errorf("only %d parameters are on routes that we have", checked)
	}
	for _, h := range harmless {
		if !h.used {
			t.Errorf("%s: %s %s is not needed", harmlessFile, h.prefix, h.name)
		}
	}
}

// createFixtures creates what handlers need before they look at a parameter, and returns a CSR.
func (s *fullServer) createFixtures() string {
	s.write("transit/keys/x", nil)
	s.write("pki/root/generate/internal", map[string]any{"common_name": "ca", "key_type": "ec", "issuer_name": "x"})
	s.write("pki/roles/x", map[string]any{"allow_any_name": true, "key_type": "ec"})
	var generated struct{ Data struct{ CSR string } }
	if err := json.Unmarshal(s.write("pki/intermediate/generate/internal", map[string]any{"common_name": "example.com", "key_type": "ec"}), &generated); err != nil {
		s.t.Fatal(err)
	}
	return generated.Data.CSR
}

// Clients such as Terraform send zero values for what the user left out.
func TestUnsupportedParametersMayBeUnset(t *testing.T) {
	s := startFullServer(t)
	for _, value := range []any{nil, "", map[string]any{}, []any{}, false, 0} {
		s.write("auth/token/roles/x", map[string]any{"alias_metadata": value})
	}
	s.write("auth/ldap/config", map[string]any{"schema": "openldap"})
	s.write("kv/x", map[string]any{"alias_metadata": "a user's own key"})
}

// Of OpenBao's unsupported parameters, exactly the values that restrict nothing are accepted.
func TestOpenBaoDefaultsAreAccepted(t *testing.T) {
	s := startFullServer(t)
	const policy = `path "a" { capabilities = ["read"] }`
	s.write("pki/roles/x", map[string]any{"not_before": "", "not_before_bound": "forbid", "not_after_bound": "permit", "allowed_ip_sans_cidr": []any{}})
	s.write("ssh/roles/x", map[string]any{"key_type": "ca", "allow_user_certificates": true, "issuer_ref": "default"})
	s.write("auth/approle/role/x", map[string]any{"token_strictly_bind_ip": false})
	s.write("sys/policy/x", map[string]any{"policy": policy, "cas": nil, "cas_required": false, "ttl": 0, "expiration": "0001-01-01T00:00:00Z"})
	for value, want := range map[any]int{nil: 200, true: 200, "true": 200, "True": 200, false: 400, "false": 400, "": 400, 0: 400} {
		if w := s.sendParams("POST", "identity/oidc/client/x", s.root, map[string]any{"authorization_code": value}); w.Code != want {
			t.Errorf("authorization_code=%#v: %d %s", value, w.Code, w.Body)
		}
	}
	for path, name := range map[string]string{"secret/metadata/x": "metadata_cas", "sys/policy/x": "cas"} {
		if w := s.sendParams("POST", path, s.root, map[string]any{"policy": policy, name: 0}); w.Code != 400 || !strings.Contains(w.Body.String(), name) {
			t.Errorf("%s=0: %d %s", name, w.Code, w.Body)
		}
	}
}

func TestOpenBaoPolicyKeysAreRefused(t *testing.T) {
	s := startFullServer(t)
	for key, value := range map[string]string{"expiration": `"2030-01-01T00:00:00Z"`, "pagination_limit": "10", "control_group": `{ ttl = "1h" }`} {
		text := fmt.Sprintf("path \"a\" {\n capabilities = [\"list\"]\n %s = %s\n}", key, value)
		if w := s.sendParams("POST", "sys/policy/x", s.root, map[string]any{"policy": text}); w.Code != 400 || !strings.Contains(w.Body.String(), key) {
			t.Errorf("%s: %d %s", key, w.Code, w.Body)
		}
	}
}

// A request for a snapshot that is not loaded must not read or change the live data.
func TestSnapshotSelectorsAreRefused(t *testing.T) {
	s := startFullServer(t)
	s.write("kv/x", map[string]any{"a": "live"})
	for _, method := range []string{"GET", "LIST", "POST", "PATCH", "DELETE"} {
		for _, selector := range [][]string{
			{"?read_snapshot_id=1"}, {"?recover_snapshot_id=1;"}, {"?recover_snapshot_id=1", "X-Vault-Recover-Snapshot-Id", "2"}, {"?recover_snapshot_id=1"}, {"?read%5Fsnapshot_id=&read_snapshot_id=1"},
			{"", "X-Vault-Recover-Snapshot-Id", "1"}, {"", "X-Vault-Recover-Source-Path", "kv/y"},
		} {
			if w := s.send(method, "kv/x"+selector[0], s.root, `{"a":"changed"}`, selector[1:]...); w.Code != 400 || !strings.Contains(w.Body.String(), "the live data was not touched") {
				t.Errorf("%s %q: %d %s", method, selector, w.Code, w.Body)
			}
		}
	}
	if w := s.send("GET", "kv/x?read_snapshot_id=", s.root, ""); !strings.Contains(w.Body.String(), `"live"`) {
		t.Errorf("the live secret: %d %s", w.Code, w.Body)
	}
}

// operationFinder returns a function that finds the operation that serves a path, as the server's router does.
func operationFinder(t *testing.T, all []apiOperation) func(method, path string) *apiOperation {
	byShape, routes := map[string]map[string]*apiOperation{}, []engine.Route{}
	for i, o := range all {
		shape := pathParameter.ReplaceAllString(o.path, "{p}")
		if byShape[shape] == nil {
			byShape[shape], routes = map[string]*apiOperation{}, append(routes, engine.Route{Path: shape})
		}
		byShape[shape][o.method] = &all[i]
	}
	router, err := engine.NewRouter(routes)
	if err != nil {
		t.Fatal(err)
	}
	return func(method, path string) *apiOperation {
		if route, _, ok := router.Match(engine.Read, path); ok {
			return byShape[route.Path][method]
		}
		return nil
	}
}

type harmlessParameter struct {
	prefix, name string
	used         bool
}

type harmlessParameters []*harmlessParameter

func (all harmlessParameters) has(path, name string) bool {
	for _, h := range all {
		if h.name == name && strings.HasPrefix(path, h.prefix) {
			h.used = true
			return true
		}
	}
	return false
}

func readHarmless(t *testing.T, harmlessFile string) (all harmlessParameters) {
	for _, line := range readLines(t, harmlessFile) {
		entry, reason, _ := strings.Cut(line, ": ")
		words := strings.Fields(entry)
		for _, name := range words[1:] {
			if reason == "" || narrowsAccess.MatchString(name) {
				t.Errorf("%s: %s has no reason, or narrows access", harmlessFile, name)
			}
			all = append(all, &harmlessParameter{prefix: words[0], name: name})
		}
	}
	return all
}

// readLines returns the lines of a file that are not comments.
func readLines(t *testing.T, file string) []string {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// writeVaultParameters keeps the file's comments, and replaces the rest with the names in Vault's document.
func writeVaultParameters(t *testing.T) {
	document, err := os.ReadFile(*vaultOpenAPI)
	if err != nil {
		t.Fatal(err)
	}
	old, err := os.ReadFile(vaultParametersFile)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(regexp.MustCompile(`(?m)^#.*\n`).FindAllString(string(old), -1), "")
	for _, o := range parseOperations(t, document) {
		if len(o.params) > 0 {
			text += fmt.Sprintln(o.method, o.path, strings.Join(slices.Sorted(maps.Keys(o.params)), " "))
		}
	}
	if err := os.WriteFile(vaultParametersFile, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

package server

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/test/helpers/race"
)

type params = map[string]any

// similarNames returns a random name, followed in random order by names that trimming, case folding, normalization or the
// repair of invalid Unicode would turn into it, or into each other. None differs from another only in ordinary case.
func similarNames(r *rand.Rand) []string {
	parts := []string{"k", "i", "s", "ss", "fi", "\u00e9", "\u00e5", "a b", "1", "x/y"}
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	base := fmt.Sprintf("n%d%s", r.Uint32(), strings.Join(parts, "-"))
	var names []string
	for _, pad := range []string{" ", "\t", "\n", "\u00a0", "\u2003", "\u3000", "\u0085", "\u200b", "\ufeff", "\x00", "/", "."} {
		names = append(names, []string{base + pad, pad + base}[r.IntN(2)])
	}
	for _, swap := range [][2]string{{"k", "\u212a"}, {"i", "\u0130"}, {"i", "\u0131"}, {"s", "\u017f"}, {"ss", "\u00df"}, {"ss", "\u1e9e"}, {"fi", "\ufb01"},
		{"\u00e9", "e\u0301"}, {"\u00e9", "e"}, {"\u00e5", "\u212b"}, {" ", "  "}, {" ", "\u00a0"}, {"1", "\uff11"}, {"/", "//"}, {"/", "/./"}, {"/", "%2f"}} {
		names = append(names, strings.Replace(base, swap[0], swap[1], 1))
	}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return append([]string{base, base + " "}, slices.DeleteFunc(names, func(n string) bool { return n == base+" " })...)
}

type loginResult struct {
	Entity   string   `json:"entity_id"`
	Policies []string `json:"identity_policies"`
	Token    string   `json:"client_token"`
}

func parseLogin(t *testing.T, w *httptest.ResponseRecorder) loginResult {
	t.Helper()
	var resp struct{ Auth loginResult }
	if w.Code >= 500 || w.Code == http.StatusOK && json.Unmarshal(w.Body.Bytes(), &resp) != nil {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	return resp.Auth
}

// field returns a string from the data of a response.
func (s *fullServer) field(body []byte, name string) string {
	s.t.Helper()
	var resp struct{ Data params }
	if err := json.Unmarshal(body, &resp); err != nil || resp.Data[name] == nil {
		s.t.Fatalf("no %s in %s: %v", name, body, err)
	}
	return fmt.Sprint(resp.Data[name])
}

func (s *fullServer) accessor(method string) string {
	return s.field(s.send(http.MethodGet, "sys/auth/"+method, s.root, "").Body.Bytes(), "accessor")
}

// People whom an auth method's source keeps apart get different entities and groups, or are refused.
func TestSimilarNamesStayApartInEveryAuthMethod(t *testing.T) {
	race.SkipSlow(t)
	s, sources := startFullServer(t), nameSources()
	methods := []string{"token"}
	for key, kind := range builtin() {
		if kind.Auth {
			methods = append(methods, mount.TypeName(key))
		}
	}
	for _, method := range methods {
		t.Run(method, func(t *testing.T) {
			source, ok := sources[method]
			if !ok {
				t.Fatal("add this auth method to nameSources")
			}
			s := &fullServer{t, s.node, s.handler, s.root}
			login := source.start(s, "auth/"+method+"/")
			for seed := range uint64(3) {
				names := similarNames(rand.New(rand.NewPCG(seed, 62)))
				if source.inPath {
					for i := range names {
						names[i] = strings.Replace(names[i], "x/y", "xy", 1)
					}
				}
				group := s.field(s.write("identity/group", params{"type": "external", "policies": "member"}), "id")
				s.write("identity/group-alias", params{"name": names[0], "mount_accessor": s.accessor(method), "canonical_id": group})
				owners := map[string]string{}
				for i, name := range names {
					w := login(name)
					if w == nil && i > 0 {
						continue
					}
					got := parseLogin(t, w)
					switch other, shared := owners[got.Entity]; {
					case got.Token == "" && i > 0:
					case got.Entity == "":
						t.Fatalf("seed %d: %+q has no entity: %s", seed, name, w.Body)
					case shared:
						t.Errorf("seed %d: %+q logs in as %+q", seed, name, other)
					case slices.Contains(got.Policies, "member") != (source.groups && i == 0):
						t.Errorf("seed %d: the group %+q gives %q, and the group alias is %+q", seed, name, got.Policies, names[0])
					default:
						owners[got.Entity] = name
					}
				}
				if len(owners) < len(names)/3 {
					t.Errorf("seed %d: only %d of %d names can log in", seed, len(owners), len(names))
				}
			}
		})
	}
}

func TestTokenRoleAllowsOnlyItsAlias(t *testing.T) {
	s, names := startFullServer(t), similarNames(rand.New(rand.NewPCG(1, 62)))
	for _, allowed := range []string{names[0], strings.Replace(names[0], "i", "\u0130", 1)} {
		s.write("auth/token/roles/r", params{"allowed_entity_aliases": []string{allowed}})
		for _, name := range names {
			if w := s.send(http.MethodPost, "auth/token/create/r", s.root, toJSON(params{"entity_alias": name})); (w.Code == http.StatusOK) != (name == allowed) {
				t.Errorf("%+q, where %+q is allowed: %d", name, allowed, w.Code)
			}
		}
	}
}

func TestRoleIDsThatShareAnAliasAreRefused(t *testing.T) {
	s := startFullServer(t)
	for _, pair := range [][2]string{{"kit", "Kit"}, {"Kit", "kit"}, {"Kit", "KIT"}, {"kit", "kit "}, {"kit ", " kit"}} {
		s.write("auth/approle/role/a", params{"role_id": pair[0]})
		if w := s.send(http.MethodPost, "auth/approle/role/b", s.root, toJSON(params{"role_id": pair[1]})); !strings.Contains(w.Body.String(), "already in use") {
			t.Fatalf("%q: %d %s", pair, w.Code, w.Body)
		}
	}
	s.write("auth/approle/role/a", params{"role_id": "other"})
	s.write("auth/approle/role/b", params{"role_id": "KIT"})
}

func TestWriteWithSpacesLeavesEntityAndGroupAlone(t *testing.T) {
	s := startFullServer(t)
	for _, path := range []string{"identity/entity", "identity/group"} {
		s.write(path, params{"name": "ops"})
		for _, name := range []string{"ops ", "\u00a0ops"} {
			for _, path := range []string{path, path + "/name/" + url.PathEscape(name)} {
				if w := s.send(http.MethodPost, path, s.root, toJSON(params{"name": name, "policies": "p"})); w.Code != http.StatusBadRequest {
					t.Errorf("%s, %+q: %d %s", path, name, w.Code, w.Body)
				}
			}
		}
	}
}

// tokenOf returns a token with the policy text, for a new entity whose name, alias and metadata value are all name.
func (s *fullServer) tokenOf(name, policy string) string {
	s.write("sys/policies/acl/p", params{"policy": policy})
	s.write("auth/token/roles/r", params{"allowed_entity_aliases": "*", "allowed_policies": "p"})
	id := s.field(s.write("identity/entity", params{"name": name, "metadata": params{"k": name}}), "id")
	s.write("identity/entity-alias", params{"name": name, "mount_accessor": s.accessor("token"), "canonical_id": id})
	return parseLogin(s.t, s.send(http.MethodPost, "auth/token/create/r", s.root, toJSON(params{"entity_alias": name}))).Token
}

func TestTemplateHasOneValue(t *testing.T) {
	s := startFullServer(t)
	group := s.field(s.write("identity/group", params{"name": "Backup"}), "id")
	templates := []string{"entity.name", "entity.metadata.k", "entity.aliases." + s.accessor("token") + ".name", "groups.ids." + group + ".name"}
	policy := `path "auth/approle/role/{{identity.entity.name}}" { capabilities = ["read"] }
path "auth/jwt/role/*" { capabilities = ["read"] }
path "auth/jwt/role/{{identity.entity.name}}" { capabilities = ["deny"] }`
	want := map[string]int{ // 404 means allowed
		"identity/entity/name/Backup": 200, "identity/entity/name/backup": 200,
		"auth/approle/role/Backup": 404, "auth/approle/role/backup": 403, // as in Vault
		"auth/jwt/role/other": 404, "auth/jwt/role/Backup": 403, "auth/jwt/role/backup": 403, "auth/jwt/role/BACKUP": 403, // one role
	}
	for i, template := range templates {
		policy += fmt.Sprintf("\npath \"secret/data/%d/{{identity.%s}}/*\" { capabilities = [\"read\"] }", i, template)
		for name, status := range map[string]int{"Backup": 404, "backup": 403, "BACKUP": 403, "Backup%20": 403} {
			want[fmt.Sprintf("secret/data/%d/%s/x", i, name)] = status
		}
	}
	token := s.tokenOf("Backup", policy)
	s.write("identity/group/id/"+group, params{"member_entity_ids": s.field(s.send(http.MethodGet, "auth/token/lookup-self", token, "").Body.Bytes(), "entity_id")})
	for path, status := range want {
		if w := s.send(http.MethodGet, path, token, ""); w.Code != status {
			t.Errorf("%s: %d, want %d", path, w.Code, status)
		}
	}
}

func TestTemplatedNameIsNotFoldedIntoAnother(t *testing.T) {
	s := startFullServer(t)
	for name, other := range map[string]string{"\u212aim": "kim", "b\u0130ll": "bill"} {
		token := s.tokenOf(name, `path "auth/approle/role/{{identity.entity.name}}" { capabilities = ["read"] }
path "identity/entity/name/{{identity.entity.name}}" { capabilities = ["read"] }
path "auth/jwt/role/*" { capabilities = ["read"] }
path "auth/jwt/role/{{identity.entity.name}}" { capabilities = ["deny"] }`)
		own := url.PathEscape(name)
		for path, status := range map[string]int{ // 404 means allowed
			"auth/approle/role/" + own: 403, "auth/approle/role/" + other: 403, "identity/entity/name/" + own: 200,
			"auth/jwt/role/" + own: 403, "auth/jwt/role/" + other: 403, "auth/jwt/role/ada": 404,
		} {
			if w := s.send(http.MethodGet, path, token, ""); w.Code != status {
				t.Errorf("%+q reads %s: %d, want %d", name, path, w.Code, status)
			}
		}
	}
}

func TestTemplatedDomainIsNotFoldedIntoAnother(t *testing.T) {
	s := startFullServer(t)
	s.write("pki/root/generate/internal", params{"common_name": "ca", "key_type": "ed25519"})
	key := s.field(s.write("ssh/config/ca", params{"key_type": "ed25519"}), "public_key")
	role := params{"allowed_domains": "{{identity.entity.name}}.example.com", "allowed_domains_template": true, "allow_bare_domains": true, "allow_subdomains": true, "ttl": 60}
	role["key_type"] = "ed25519"
	s.write("pki/roles/r", role)
	role["key_type"], role["allow_host_certificates"] = "ca", true
	s.write("ssh/roles/r", role)
	for name, host := range map[string]string{"Ada": "ada", "\u017fam": "sam", "\u212aim": "kim", "b\u0130ll": "bill", "\uff45ve": "eve"} {
		token := s.tokenOf(name, `path "*" { capabilities = ["update"] }`)
		for _, host := range []string{host + ".example.com", "www." + host + ".example.com"} {
			for _, path := range []string{"pki/issue/r", "ssh/sign/r"} {
				w := s.send(http.MethodPost, path, token, toJSON(params{"common_name": host, "valid_principals": host, "cert_type": "host", "public_key": key}))
				if (w.Code == http.StatusOK) != (name == "Ada") {
					t.Errorf("%s: %+q asks for %s: %d %.200s", path, name, host, w.Code, w.Body)
				}
			}
		}
		w := s.send(http.MethodPost, "pki/issue/r", token, toJSON(params{"common_name": name + ".example.com"}))
		if (w.Code == http.StatusOK) != (name == "Ada") { // IDNA would put host into the certificate
			t.Errorf("%+q asks for its own name: %d %.200s", name, w.Code, w.Body)
		}
	}
}

// The name of a mount, a namespace or an engine's role or key is used as it is written, or refused.
func TestSimilarPathsStayApart(t *testing.T) {
	s := startFullServer(t)
	for prefix, body := range map[string]params{"sys/mounts/": {"type": "kv"}, "sys/auth/": {"type": "userpass"}, "sys/namespaces/": {}, "transit/keys/": {},
		"pki/roles/": {}, "ssh/roles/": {"key_type": "otp", "default_user": "u"}, "secret/data/": {"data": params{}}, "auth/token/roles/": {}} {
		prefix += strings.ReplaceAll(prefix, "/", "-") // a mount and a namespace cannot share a path
		s.write(prefix+"kit", body)
		if w := s.send(http.MethodGet, prefix+"kit", s.root, ""); w.Code != http.StatusOK {
			t.Errorf("%skit: %d", prefix, w.Code)
		}
		for _, name := range []string{"Kit", "kit ", "kit\t", "kit\u00a0", "\u212ait", "k\u0130t", "\uff4bit", "kit\xff"} {
			if w := s.send(http.MethodGet, prefix+url.PathEscape(name), s.root, ""); w.Code == http.StatusOK {
				t.Errorf("%+q reads %skit", name, prefix)
			}
		}
	}
}

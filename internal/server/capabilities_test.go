package server

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/storage"
)

// tokenLines returns the lines for play that save a token as $name. A rule is a path and its capabilities, separated by spaces.
func tokenLines(name string, rules ...string) string {
	var text strings.Builder
	for _, rule := range rules {
		words := strings.Fields(rule)
		fmt.Fprintf(&text, "path %q { capabilities = [\"%s\"] }\n", words[0], strings.Join(words[1:], `", "`))
	}
	return fmt.Sprintf(`POST sys/policy/%s {"policy":%q}
		POST auth/token/create {"policies":"%[1]s","no_default_policy":true} | %[1]s=client_token
		`, name, text.String())
}

func TestEitherCapabilityCreates(t *testing.T) {
	s := startFullServer(t)
	tokens := tokenLines("create", "* create sudo") + tokenLines("update", "* update sudo") + tokenLines("other", "* read patch delete list sudo")
	s.play(`POST pki/root/generate/internal {"common_name":"ca","key_type":"ec"}`)

	for folder, body := range map[string]string{
		"sys/mounts":             `{"type":"kv"}`,
		"sys/auth":               `{"type":"userpass"}`,
		"sys/namespaces":         `{}`,
		"transit/keys":           `{}`,
		"pki/roles":              `{}`,
		"auth/ldap/users":        `{}`,
		"auth/ldap/groups":       `{}`,
		"auth/cert/certs":        fmt.Sprintf(`{"certificate":%q}`, s.send("GET", "pki/ca/pem", "", "").Body),
		"identity/oidc/key":      `{"algorithm":"ES256"}`,
		"identity/oidc/provider": `{}`,
	} {
		s.play(tokens + fmt.Sprintf(`POST %s-a %s | as=$other 403
			POST %[1]s-a %[2]s | as=$create
			POST %[1]s-a %[2]s | as=$create 403
			POST %[1]s-b %[2]s | as=$update
			GET sys/access/explain-self?capability=create&path=%[1]s-c | as=$update +"allowed":true -create_and_update
			GET sys/access/explain-self?capability=update&path=%[1]s-a | as=$create +"allowed":false
			GET sys/access/who?capability=create&path=%[1]s-c | +"policy":"update" +"policy":"create" -"policy":"other"`,
			folder+"/"+strings.ReplaceAll(folder, "/", "-"), body))
	}

	s.play(tokens + tokenLines("narrow", "sys/auth/* update", "transit/keys/mine update") +
		`POST identity/oidc/key/default {} | as=$create 403
		POST identity/oidc/provider/default {} | as=$create 403
		POST sys/mounts/pki/tune {} | as=$create 403
		POST sys/mounts/absent/tune {} | as=$create 403
		POST transit/encrypt/typo {"plaintext":""} | as=$update 403
		POST secret/data/new {"data":{}} | as=$update 403
		POST sys/auth/new {"type":"userpass"} | as=$narrow 403
		GET sys/access/explain-self?capability=create&path=sys/auth/new | as=$narrow +"allowed":false +sudo -lacks
		GET sys/internal/ui/usable | as=$narrow +"mine" +"create"`)
}

func TestDenyCoversOtherSpellings(t *testing.T) {
	s := startFullServer(t)
	for _, route := range []string{"sys/leases/revoke", "sys/revoke", "sys/leases/renew", "sys/renew"} {
		s.play(tokenLines("t", "* update", route+"/db/id deny") + fmt.Sprintf(`POST %s/%%20db/id | as=$t 403
			POST %[1]s/db/id%%C2%%A0 | as=$t 403
			POST %[1]s/%%20/db/id/ | as=$t 403
			POST %[1]s/db/other {"lease_id":"db/id"} | as=$t 403
			POST sys/revoke/%%20db/other | as=$t
			POST sys/revoke/db/other {"lease_id":"db/other\n"} | as=$t`, route))
	}

	for _, route := range []string{"sys/config/auditing/request-headers", "sys/config/ui/headers", "sys/locked-users/a/unlock"} {
		s.play(tokenLines("most", "* update sudo", route+"/X-Sam deny") + tokenLines("one", route+"/* deny", route+"/X-Sam update sudo") +
			fmt.Sprintf(`POST %s/x-sAM {"values":"a"} | as=$most 403
			POST %[1]s/%%20X-%%C5%%BFam {"values":"a"} | as=$most 403
			POST %[1]s/X-Other {"values":"a"} | as=$most
			POST %[1]s/X-Sam {"values":"a"} | as=$one`, route))
	}
}

func TestForcedNamespaceDeletionNeedsSudo(t *testing.T) {
	startFullServer(t).play(tokenLines("plain", "* delete") + tokenLines("sudo", "* delete sudo") +
		`POST sys/namespaces/a
		DELETE sys/namespaces/a?force=true | as=$plain 403 +sudo
		GET sys/namespaces/a
		DELETE sys/namespaces/a?force=true | as=$sudo
		DELETE sys/namespaces/a?force=false | as=$plain`)
}

func TestLockedRootNamespaceIsUnhealthy(t *testing.T) {
	s := startFullServer(t)
	s.play(`POST sys/namespaces/api-lock/lock | 400 +root`)

	// Earlier releases could lock it.
	tx := storage.Begin(s.node.Member().Barrier)
	tree, err := namespace.Load(t.Context(), tx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := tree.Lock(t.Context(), tx, tree.Root()); err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}

	s.play(`GET sys/mounts | 503 +unlock
		GET sys/doctor | 503 +unlock
		GET sys/health | 503 +unlock
		GET sys/health?sealedcode=299 | 299 +unlock
		GET sys/seal-status | +unlock
		POST sys/namespaces/api-lock/unlock
		GET sys/health | -unlock
		GET sys/mounts`)
}

func TestPublicPathsMatchWholeSegments(t *testing.T) {
	s := startFullServer(t)
	s.handler = httpapi.New(s.node, httpapi.Config{MaxBody: 1 << 20, MaxDuration: time.Minute, Public: httpapi.Public{GenerateRoot: true, Rekey: true}}, hclog.NewNullLogger())
	s.play(`GET sys/generate-root | as= 200
		GET sys/generate-root/attempt | as= 200
		GET sys/rekey/init | as= 200
		GET sys/generate-rootattempt | 404
		GET sys/rekey/initial/init | 404
		GET sys/rekey/update/init | 404
		POST sys/decode-tokens | 404`)
}

func TestListingLeasesNeedsSudo(t *testing.T) {
	startFullServer(t).play(tokenLines("plain", "* list update") + tokenLines("sudo", "* list sudo") +
		`LIST sys/leases/lookup | as=$plain 403
		LIST sys/leases/lookup/ | as=$plain 403
		LIST sys/leases/lookup/ | as=$sudo
		POST sys/leases/lookup {"lease_id":"a"} | as=$plain 400`)
}

func TestDenialPrecedesAnInvalidName(t *testing.T) {
	startFullServer(t).play(tokenLines("read", "* read") + tokenLines("create", "* create") +
		`POST sys/mounts/auth/a {} | as=$read 403
		POST sys/namespaces/a/b {} | as=$read 403
		POST sys/mounts/auth/a {} | as=$create 400`)
}

func TestOpenAPIClaimsNoSudoForSnapshots(t *testing.T) {
	s := startFullServer(t)
	var document struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(s.send("GET", "sys/internal/specs/openapi", s.root, "").Body.Bytes(), &document); err != nil {
		t.Fatal(err)
	}

	for _, path := range []string{"/sys/storage/raft/snapshot", "/sys/storage/raft/snapshot-force"} {
		if item := document.Paths[path]; item == nil || item["x-vault-sudo"] != nil || item["x-vault-unauthenticated"] != nil {
			t.Errorf("%s needs a token without sudo, but is described as %v", path, item)
		}
	}
}

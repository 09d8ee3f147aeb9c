//go:build clients

package clients

import (
	"fmt"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli/commands/importexport/liveimport"
)

// Names that a path would change stay apart, keep their spelling, and are deleted with their originals.
func TestMirrorKeepsIdentityNames(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	copier := liveimport.New(liveimport.Config{From: m.from, To: m.to})
	names := []string{"Org", "Org/Dev", "/Org/Dev", "Org//Dev", "x/../Org"}
	check := func() {
		t.Helper()
		report, err := copier.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		m.alerts(report)
		for _, kind := range []string{"entity", "group"} {
			for _, name := range names {
				show := func(c *api.Client) string {
					if s := m.write(c, "identity/lookup/"+kind, "name="+name); s != nil {
						return fmt.Sprint(s.Data["name"], s.Data["policies"])
					}
					return "nothing"
				}
				if got, want := show(m.to), show(m.from); got != want {
					t.Errorf("%s %q: got %s, want %s", kind, name, got, want)
				}
			}
		}
	}
	paths := map[string][]string{}
	for _, kind := range []string{"entity", "group"} {
		for i, name := range names {
			created := m.write(m.from, "identity/"+kind, "name="+name, fmt.Sprint("policies=p", i))
			paths[name] = append(paths[name], fmt.Sprint("identity/", kind, "/id/", created.Data["id"]))
		}
	}
	check()
	for i := range 2 {
		m.write(m.from, paths["Org/Dev"][i], "policies=changed")
		m.write(m.from, paths["Org//Dev"][i], "policies=other")
		m.write(m.from, paths["Org"][i], "name=ORG")
		must[*api.Secret](t)(m.from.Logical().Delete(paths["/Org/Dev"][i]))
	}
	check()
	for i := range 2 {
		m.write(m.from, paths["Org"][i], "name=Org")
		must[*api.Secret](t)(m.from.Logical().Delete(paths["Org/Dev"][i]))
	}
	check()
}

// Templated policies depend on an alias's custom_metadata, so its changes are copied too.
func TestMirrorCopiesAliasFields(t *testing.T) {
	t.Parallel()
	m := startMirrored(t)
	m.write(m.from, "sys/auth/userpass", "type=userpass")
	accessor := must[*api.Secret](t)(m.from.Logical().Read("sys/auth/userpass")).Data["accessor"]
	id := m.write(m.from, "identity/entity-alias", "name=ada", fmt.Sprint("mount_accessor=", accessor), "external_id=e", "issuer=i").Data["id"]
	for _, custom := range []map[string]any{{"team": "a"}, {"team": "b"}, {}} {
		must[*api.Secret](t)(m.from.Logical().Write(fmt.Sprint("identity/entity-alias/id/", id), map[string]any{"custom_metadata": custom}))
		m.copyOnce()
		here := must[*api.Secret](t)(m.to.Logical().List("identity/entity-alias/id")).Data["keys"].([]any)[0]
		alias := must[*api.Secret](t)(m.to.Logical().Read(fmt.Sprint("identity/entity-alias/id/", here))).Data
		got, _ := alias["custom_metadata"].(map[string]any)
		if got["team"] != custom["team"] || alias["external_id"] != "e" || alias["issuer"] != "i" {
			t.Errorf("with %v: %v", custom, alias)
		}
	}
}

package github_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/auth/github"
	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

func TestImport(t *testing.T) {
	vault, fakeGitHub := vaultdata.Load(t, "github"), githubtest.New(t)
	vault.Run(t, func(t *testing.T, s *activetest.Server) {
		s.Session.Close()
		s.Types["github"] = mount.Type{Factory: github.FactoryServedBy(fakeGitHub), Auth: true} // use a fake, because nothing listens at the base_url in the recorded data
		s.Reopen()
		defer s.Session.Close()
		var lost []string
		for _, l := range vault.Import(t, s).Lost {
			lost = append(lost, l.Path[:min(len(l.Path), 20)])
		}
		if slices.Sort(lost); fmt.Sprint(lost) != "[auth/token/accessors auth/withheld/config auth/withheld/map/te]" || len(fakeGitHub.Requests()) > 0 {
			t.Errorf("lost %q, and called %v", lost, fakeGitHub.Requests())
		}
		for path, want := range map[string]string{"config": vault.Value(t, "config"), "map/teams/dev": `{"key":"Dev","value":"dev, Build"}`} {
			if got, _ := json.Marshal(activetest.Data(t, s.Must(s.Root, engine.Read, "auth/github/"+path, ""))); string(got) != want {
				t.Errorf("%s is %s, want %s", path, got, want)
			}
		}

		ada, bob, withheld := vault.Value(t, "ada"), vault.Value(t, "bob"), vault.Value(t, "withheld")
		s.Must(ada, engine.Update, renewPath, "")
		s.Must(bob, engine.Update, renewPath, "")
		body := fmt.Sprintf(`{"token":%q}`, githubtest.Ada)
		before, after := lookUp(s, ada), lookUp(s, s.Must("", engine.Update, loginPath, body).Auth.ClientToken)
		for _, name := range []string{"entity_id", "policies", "identity_policies", "meta", "display_name"} {
			if before[name] == nil || fmt.Sprint(before[name]) != fmt.Sprint(after[name]) {
				t.Errorf("%s is %v, and was %v in Vault", name, after[name], before[name])
			}
		}
		fakeGitHub.Edit(func(d *githubtest.Data) { d.Users[2].Orgs = nil })
		s.Fails(engine.Invalid, "not part of", bob, engine.Update, renewPath, "")

		s.Fails(engine.Invalid, "not configured", "", engine.Update, "auth/withheld/login", body)
		if got := lookUp(s, withheld)["renewable"]; got != false {
			t.Errorf("renewable is %v", got)
		}
	})
}

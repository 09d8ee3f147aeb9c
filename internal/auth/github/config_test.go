package github

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

func TestInvalidInput(t *testing.T) {
	f := unconfigured(t)
	f.fails(engine.Invalid, "not configured")(f.login(githubtest.Ada))
	for name, values := range map[string][]any{
		"organization":    {"", "..", "../user", "a/b", "a?b", "a b"},
		"organization_id": {-1},
		"base_url":        {"127.0.0.1", "ftp://127.0.0.1", "http://u:p@127.0.0.1:1/", f.github.URL + "?a", f.github.URL + "#", "http://"},
	} {
		for _, value := range values {
			body := object{"organization": "Acme", "base_url": f.github.URL}
			body[name] = value
			f.fails(engine.Invalid, name)(f.Do(engine.Update, "config", body))
		}
	}
	f.must(engine.Update, "config", object{"organization": "Acme", "organization_id": 1001, "base_url": f.github.URL})
	f.fails(engine.Invalid, "slug")(f.Do(engine.Update, "map/teams/a b", object{"value": "a"}))
	f.fails(engine.Invalid, "root")(f.Do(engine.Update, "map/users/a", object{"value": "a, Root"}))
	for _, token := range []string{"", " \n", githubtest.Ada + "\r\nX: y", "é", strings.Repeat("a", maxToken+1)} {
		f.fails(engine.Invalid, "token")(f.login(token))
	}
	f.must(engine.Update, "config", object{"token_bound_cidrs": "10.0.0.0/8"})
	f.fails(engine.Denied, "")(f.login(githubtest.Ada))
	if got := f.github.Requests(); len(got) > 0 {
		t.Errorf("GitHub received %v", got)
	}
}

func TestRenamedOrganization(t *testing.T) {
	f := acme(t)
	f.github.Edit(func(d *githubtest.Data) { d.Orgs[githubtest.OrgID], d.Orgs[githubtest.OtherID] = "Acme-New", "Acme" }) // eve takes the old name
	f.must(engine.Update, "config", object{"organization": "acme", "organization_id": 0, "base_url": strings.TrimSuffix(f.github.URL, "/")})
	f.fails(engine.Invalid, "not part of")(f.login(githubtest.Eve))
	f.grants(githubtest.Bob)
	resp := f.grants(githubtest.Ada, "ada", "dev", "site-reliability")
	if resp.Grant.Metadata["org"] != "Acme-New" || !strings.Contains(fmt.Sprint(resp.Warnings), "Acme-New") {
		t.Errorf("metadata %v, warnings %q", resp.Grant.Metadata, resp.Warnings)
	}
	f.must(engine.Update, "config", object{"organization": "ACME-new", "organization_id": githubtest.OrgID})
	if resp := f.grants(githubtest.Bob); resp.Warnings != nil {
		t.Errorf("warnings %q", resp.Warnings)
	}
}

func TestChangedOrganizationDropsTheID(t *testing.T) {
	f := acme(t)
	f.fails(engine.Invalid, "previously configured organization")(f.Do(engine.Update, "config", object{"organization": "Umbrella", "organization_id": githubtest.OrgID}))
	f.fails(engine.Invalid, "organization_id")(f.Do(engine.Update, "config", object{"organization": "nobody"}))
	f.replace("/Umbrella", response(403, "", "X-RateLimit-Remaining", "0"))
	f.fails(engine.TooMany, "rate limit")(f.Do(engine.Update, "config", object{"organization": "Umbrella", "organization_id": githubtest.OrgID}))
	f.wantOrganizationID(githubtest.OrgID)
	f.github.Intercept(nil)
	f.must(engine.Update, "config", object{"organization": "Umbrella"})
	f.fails(engine.Invalid, "not part of")(f.login(githubtest.Ada))
	f.grants(githubtest.Eve, "dev")

	other := githubtest.New(t)
	other.Edit(func(d *githubtest.Data) { d.Orgs = map[int64]string{7: "Umbrella"} })
	f.must(engine.Update, "config", object{"base_url": other.URL})
	f.wantOrganizationID(7)

	f.replace("/Umbrella", response(401, "")) // a server in private mode
	f.fails(engine.Invalid, "organization_id")(f.Do(engine.Update, "config", object{"base_url": f.github.URL}))
	f.must(engine.Update, "config", object{"base_url": f.github.URL, "organization_id": 7})
	f.replace("/Acme", response(401, ""))
	resp, err := f.Do(engine.Update, "config", object{"organization": "Acme", "organization_id": 7})
	if err != nil || resp == nil || !strings.Contains(fmt.Sprint(resp.Warnings), "logins are still checked against the same organization as before") {
		t.Errorf("a new name with the old ID: %v, %v", resp, err)
	}
}

func TestServerTokenGoesOnlyToThePublicAPI(t *testing.T) {
	t.Setenv("VAULT_AUTH_CONFIG_GITHUB_TOKEN", githubtest.Bob)
	f := unconfigured(t)
	f.Mounted = enginetest.New(t, storage.NewMem(), "auth/github/", FactoryServedBy(f.github), nil)
	f.replace("/orgs/Acme", response(200, `{"id":1,"login":"Acme"}`))
	f.must(engine.Update, "config", object{"organization": "Acme"})
	f.must(engine.Update, "config", object{"base_url": f.github.URL})
	if got := f.github.Requests(); len(got) != 2 || got[0].Token != githubtest.Bob || got[1].Token != "" {
		t.Errorf("GitHub received %v", got)
	}
}

// TestStored checks the vectors of docs/format/vectors/github.txt.
func TestStored(t *testing.T) {
	c := &config{Organization: "Acme", OrganizationID: 1001, Token: auth.Token{Policies: []string{"member"}, TTL: 3600, BoundCIDRs: []string{}, Type: "default"}}
	storagetest.Vectors(t, "../../../docs/format/vectors/github.txt", c, &mapping{"Dev", "dev, Build"}, &account{1, 1001, publicAPI})
	req := &engine.Request{Storage: storage.Begin(storage.NewMem()).View("m/")}
	req.Storage.Put(proofKey, []byte(strings.Repeat("\x07", 32)))
	if token, err := decryptProof(t.Context(), req, c, "AQEBAQEBAQEBAQEBE5no2uDTiTfNfX/oo3J3Qqm6UO/zfTQ="); token != "example" {
		t.Errorf("the proof has %q: %v", string(token), err)
	}
}

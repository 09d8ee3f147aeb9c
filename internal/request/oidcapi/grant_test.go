package oidcapi_test

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// These constants describe how much information a code or an access token reveals.
const (
	allClaims   = "all claims"
	subjectOnly = "the subject only"
	nothing     = "nothing"
)

func revealed(claims map[string]any) string {
	switch {
	case claims["sub"] == nil:
		return nothing
	case claims["name"] == nil:
		return subjectOnly
	}
	return allClaims
}

// redeem exchanges a code and returns the ID token's claims. It returns nil if the code is refused.
func (p *relyingParty) redeem(code string) map[string]any {
	p.t.Helper()
	body, err := json.Marshal(map[string]string{"grant_type": "authorization_code", "code": code, "redirect_uri": callback, "client_id": p.id, "client_secret": p.secret})
	if err != nil {
		p.t.Fatal(err)
	}
	resp, err := p.s.Serve(p.t.Context(), &gateway.Request{ID: "id", Operation: engine.Update, Path: "identity/oidc/provider/" + p.provider + "/token", Body: body, Remote: netip.MustParseAddrPort("10.0.0.1:1")})
	if kind := engine.KindOf(err); err != nil && (kind == engine.Invalid || kind == engine.NotFound) || err == nil && resp.Raw.Status != 200 {
		return nil
	}
	var out map[string]any
	if err != nil || json.Unmarshal(resp.Raw.Body, &out) != nil {
		p.t.Fatalf("exchange a code: %v", err)
	}
	return p.claims(out)
}

// No matter how access is revoked, the revocation also applies to the codes and access tokens that were already issued.
func TestWithdrawalAppliesToIssuedCodesAndTokens(t *testing.T) {
	t.Parallel()
	const provider = `oidc/provider/p {"allowed_client_ids":"*","scopes_supported":"profile"}`
	for name, tc := range map[string]struct {
		changes     []string // each is "PATH BODY" for a write, or "PATH" for a delete
		code, token string
	}{
		"no change":                      {nil, allClaims, allClaims},
		"provider written again":         {[]string{provider}, allClaims, allClaims},
		"scope removed":                  {[]string{`oidc/provider/p {"scopes_supported":[]}`}, subjectOnly, subjectOnly},
		"scope removed and created anew": {[]string{`oidc/provider/p {"scopes_supported":[]}`, "oidc/scope/profile", `oidc/scope/profile {"template":"{\"name\":1}"}`}, subjectOnly, subjectOnly},
		"client removed from provider":   {[]string{`oidc/provider/p {"allowed_client_ids":"other"}`}, nothing, nothing},
		"client removed from key":        {[]string{`oidc/key/k {"allowed_client_ids":"other"}`}, nothing, nothing},
		"provider deleted":               {[]string{"oidc/provider/p"}, nothing, nothing},
		"provider created anew":          {[]string{"oidc/provider/p", provider}, nothing, nothing},
		"client deleted":                 {[]string{"oidc/client/app"}, nothing, nothing},
		"client created anew":            {[]string{"oidc/client/app", `oidc/client/app {"key":"k","assignments":"allow_all","redirect_uris":"` + callback + `"}`}, nothing, nothing},
		"redirect URI removed":           {[]string{`oidc/client/app {"redirect_uris":"https://new.example.com/"}`}, nothing, allClaims},
		"assignment removed":             {[]string{`oidc/client/app {"assignments":[]}`}, nothing, nothing},
		"assignment emptied":             {[]string{`oidc/assignment/staff {"group_ids":[]}`}, nothing, nothing},
		"group deleted":                  {[]string{"group/name/g"}, nothing, nothing},
		"entity disabled":                {[]string{`entity/id/ENTITY {"disabled":true}`}, nothing, nothing},
		"entity deleted":                 {[]string{"entity/id/ENTITY"}, nothing, nothing},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startProvider(t)
			entity := activetest.Data(t, p.s.Must(p.user, engine.Read, "auth/token/lookup-self", ""))["entity_id"].(string)
			apply := func(changes ...string) {
				for _, change := range changes {
					path, body, writes := strings.Cut(strings.ReplaceAll(change, "ENTITY", entity), " ")
					p.s.Must(p.s.Root, map[bool]engine.Operation{true: engine.Update, false: engine.Delete}[writes], "identity/"+path, body)
				}
			}
			group := activetest.Data(t, p.s.Must(p.s.Root, engine.Update, "identity/group", `{"name":"g","member_entity_ids":"`+entity+`"}`))["id"].(string)
			apply(provider, `oidc/provider/default {"scopes_supported":[]}`, `oidc/assignment/staff {"group_ids":"`+group+`"}`, `oidc/client/app {"assignments":"staff"}`)
			p.provider = "p"
			first, _, _ := p.authorize()
			second, _, _ := p.authorize()
			_, out := p.exchange(first)
			token := out["access_token"].(string)

			apply(tc.changes...)
			if _, info := p.send(engine.Read, "userinfo", token, nil, nil); revealed(info) != tc.token {
				t.Errorf("userinfo reveals %s, want %s", revealed(info), tc.token)
			}
			if got := revealed(p.redeem(second)); got != tc.code {
				t.Errorf("the code reveals %s, want %s", got, tc.code)
			}
			p.provider = "default"
			if _, info := p.send(engine.Read, "userinfo", token, nil, nil); revealed(info) != nothing {
				t.Errorf("userinfo of another provider reveals %s", revealed(info))
			}
		})
	}
}

// Long parameters in an unauthenticated request are neither echoed in the response nor stored.
func TestLongParametersAreNotEchoed(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	p.user = ""
	long := strings.Repeat("& ", 50_000)
	for _, name := range []string{"scope", "response_type", "response_mode", "client_id", "redirect_uri", "state", "nonce", "max_age", "code_challenge", "code_challenge_method", "request", "request_uri"} {
		if _, got, _ := p.authorize(name + "=" + long); got["error"] == "" || len(got["location"])+len(got["error_description"]) > 1000 {
			t.Errorf("authorize with a long %s: %.200v", name, got)
		}
	}
	if _, got, _ := p.authorize("redirect_uri=http://127.0.0.1:" + strings.Repeat("0", 100_000) + "1/cb"); got["location"] != "" {
		t.Errorf("authorize with a long port: %.200v", got)
	}
	for _, name := range []string{"grant_type", "code", "redirect_uri", "code_verifier", "client_id", "client_secret", "access_token"} {
		for _, path := range []string{"token", "userinfo"} {
			in := map[string]string{"grant_type": "authorization_code", "code": "x", "client_id": p.id, "client_secret": p.secret}
			in[name] = long
			if resp, _ := p.send(engine.Update, path, "", nil, in); resp.Status < 400 || len(resp.Body) > 1000 {
				t.Errorf("%s with a long %s: status %d, %d bytes", path, name, resp.Status, len(resp.Body))
			}
		}
	}
	if n := p.s.CountKeys("ns/root/oidc/code/") + p.s.CountKeys("ns/root/oidc/access/"); n != 0 {
		t.Errorf("%d records were stored", n)
	}
}

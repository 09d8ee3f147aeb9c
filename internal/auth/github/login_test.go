package github

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func TestLogin(t *testing.T) {
	f := acme(t)
	g := f.grants(githubtest.Ada+"\n", "ada", "dev", "site-reliability").Grant
	if g.Alias != "Ada" || !slices.Equal(g.Groups, []string{"Site Reliability", "dev", "site-reliability"}) || fmt.Sprint(g.Metadata) != "map[org:Acme username:Ada]" {
		t.Errorf("got %+v", g)
	}
	if g := f.grants(githubtest.Bob).Grant; len(g.Groups) > 0 { // his team "dev" is Umbrella's
		t.Errorf("groups %q", g.Groups)
	}
	f.grants(githubtest.Max, "dev") // on the last pages
	f.must(engine.Update, "map/teams/default", object{"value": "a"})
	f.must(engine.Update, "map/users/Default", object{"value": " B,,a"})
	f.must(engine.Update, "config", object{"token_policies": "c"})
	f.grants(githubtest.Bob, "a", "b", "c")
	f.fails(engine.Invalid, "not part of")(f.login(githubtest.Eve))
	f.fails(engine.Invalid, "rejected the token")(f.login("stand-in-token-unknown"))
	f.fails(engine.Invalid, "read:org")(f.login(githubtest.NoScope))
	f.fails(engine.Invalid, "single sign-on")(f.login(githubtest.NoSSO))
	f.github.Edit(func(d *githubtest.Data) { d.Tokens[githubtest.Bob].NoSSO = []int64{githubtest.OtherID} })
	f.grants(githubtest.Bob, "a", "b", "c")
}

func TestTeamCannotImitateAnother(t *testing.T) {
	f := acme(t)
	f.must(engine.Update, "map/teams/kube", object{"value": "kube"})
	f.github.Edit(func(d *githubtest.Data) {
		d.Users[2].Teams = []githubtest.Team{{Org: githubtest.OrgID, Name: "\u212aube", Slug: "ube"}, {Org: githubtest.OrgID, Name: "Büro", Slug: "buro"}}
	})
	if got := f.grants(githubtest.Bob).Grant.Groups; !slices.Equal(got, []string{"Büro", "buro", "ube", "\u212aube"}) {
		t.Errorf("groups %q", got)
	}
}

func TestUserNameTakenByAnotherAccount(t *testing.T) {
	f := acme(t)
	f.grants(githubtest.Ada, "ada", "dev", "site-reliability")
	f.github.Edit(func(d *githubtest.Data) { d.Users[1].Login, d.Users[2].Login = "lovelace", "ADA" })
	f.fails(engine.Invalid, "delete auth/github/accounts/ada")(f.login(githubtest.Bob))
	f.grants(githubtest.Ada, "dev", "site-reliability")
	if got := fmt.Sprint(f.must(engine.List, "accounts", nil), f.must(engine.Read, "accounts/Ada", nil)); got != "map[keys:[ada lovelace]] map[user_id:1]" {
		t.Errorf("got %s", got)
	}
	f.must(engine.Update, "config", object{"organization": "Umbrella"}) // the same server
	f.fails(engine.Invalid, "another GitHub account")(f.login(githubtest.Bob))
	f.must(engine.Delete, "accounts/ada", nil)
	f.grants(githubtest.Bob, "ada", "dev")

	f.must(engine.Update, "config", object{"organization": "Acme", "base_url": githubtest.New(t).URL}) // another server, with other IDs
	f.grants(githubtest.Ada, "ada", "dev", "site-reliability")
}

func TestFailedPageFailsTheLogin(t *testing.T) {
	f, elsewhere := acme(t), githubtest.New(t)
	next := func(url string) http.HandlerFunc { return response(200, "[]", "Link", "<"+url+`>; rel="next"`) }
	for _, c := range []struct {
		respond http.HandlerFunc
		kind    engine.Kind
		text    string
	}{
		{response(500, githubtest.Max), engine.Upstream, "status 500"},
		{response(204, ""), engine.Upstream, "status 204"},
		{response(200, "null"), engine.Upstream, "not from GitHub"},
		{response(200, "<html>"+githubtest.Max), engine.Upstream, "not from GitHub"},
		{response(200, "[]", "Content-Length", "9"), engine.Upstream, "unreachable"},
		{response(200, "[]"+strings.Repeat(" ", maxResponse)), engine.Upstream, "MiB"},
		{response(403, ""), engine.Invalid, "read:org"},
		{response(404, ""), engine.Invalid, "read:org"},
		{response(403, "", "X-GitHub-SSO", "required; url=x"), engine.Invalid, "single sign-on"},
		{response(200, "[]", "X-GitHub-SSO", "partial-results; organizations=5, 1001"), engine.Invalid, "single sign-on"},
		{response(200, "[]", "X-GitHub-SSO", "partial-results"), engine.Invalid, "single sign-on"},
		{response(403, "", "X-RateLimit-Remaining", "0"), engine.TooMany, "rate limit"},
		{response(403, "", "Retry-After", "7"), engine.TooMany, "in 7s"},
		{response(403, `{"message":"You have exceeded a secondary rate limit"}`), engine.TooMany, "in 1m0s"},
		{response(429, ""), engine.TooMany, "rate limit"},
		{response(307, "", "Location", elsewhere.URL+"user/teams"), engine.Upstream, "redirect"},
		{next(elsewhere.URL + "user/teams"), engine.Upstream, "another host"},
		{response(200, "[]", "Link", `page=3; rel="next"`), engine.Upstream, "malformed"},
		{func(w http.ResponseWriter, r *http.Request) { next(r.URL.RequestURI())(w, r) }, engine.Upstream, "50 pages"},
		{func(w http.ResponseWriter, _ *http.Request) { // net/http quotes a malformed status line
			if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
				fmt.Fprint(conn, githubtest.Max+"\r\n\r\n")
				conn.Close()
			}
		}, engine.Upstream, "unreachable"},
	} {
		for _, list := range []string{"orgs", "teams"} {
			f.replace("user/"+list+"?per_page=100&page=2", c.respond)
			f.fails(c.kind, c.text)(f.login(githubtest.Max))
		}
	}
	f.replace("user/teams?per_page=100", response(200, `[{"name":"dev","slug":"dev"}]`))
	f.fails(engine.Upstream, "not from GitHub")(f.login(githubtest.Max))
	for _, body := range []string{`{}`, `{"id":4}`, `{"login":"max"}`, `{"id":4,"login":"a/b"}`} {
		f.replace("/user", response(200, body))
		f.fails(engine.Upstream, "not from GitHub")(f.login(githubtest.Max))
	}
	if got := elsewhere.Requests(); len(got) > 0 {
		t.Errorf("another host received %v", got)
	}
}

func TestSlowGitHub(t *testing.T) {
	f := acme(t)
	f.method.timeout = 50 * time.Millisecond
	f.replace("/user", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	f.fails(engine.Upstream, "in time")(f.login(githubtest.Ada))
	for range maxInFlight {
		f.method.slots <- struct{}{}
	}
	f.fails(engine.Upstream, "too many logins")(f.login(githubtest.Ada))
}

func TestRetryDelay(t *testing.T) {
	h := http.Header{"X-Ratelimit-Reset": {"1300"}, "X-Ratelimit-Remaining": {"0"}}
	for now, want := range map[int64]time.Duration{1000: 5 * time.Minute, 2000: time.Second, -9000: time.Hour} {
		if got := retryDelay(h, time.Unix(now, 0)); got != want {
			t.Errorf("at %d: %v, want %v", now, got, want)
		}
	}
}

const currentPage = "https://git.example.com/api/user/teams"

var links = map[string]string{ // "!" is a refusal
	``:                                       "",
	`</a>; rel="prev", </b>; rel="first"`:    "",
	`</a>; rel="prev", </b?x=1,2>; REL=next`: "https://git.example.com/b?x=1,2",
	`<https://GIT.example.com:443/b>; t=1; rel="last next"`: "https://git.example.com/b",
	`<http://git.example.com/b>; rel="next"`:                "!",
	`<https://git.example.com:444/b>; rel="next"`:           "!",
	`<//a.git.example.com/b>; rel="next"`:                   "!",
	`<https://git.example.com@example.com/b>; rel="next"`:   "!",
	`</a>; rel="prev" </b>; rel="next"`:                     "!",
	`</b; rel="next"`:                                       "!",
}

func TestNextPage(t *testing.T) {
	for link, want := range links {
		if got, ok := nextPage(http.Header{"Link": {link}}, currentPage); ok == (want == "!") || ok && got != want {
			t.Errorf("%s: got %q, %t", link, got, ok)
		}
	}
}

func FuzzNextPage(f *testing.F) {
	for link := range links {
		f.Add(link)
	}
	f.Fuzz(func(t *testing.T, link string) {
		next, _ := nextPage(http.Header{"Link": {link}}, currentPage)
		if req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, next, nil); next != "" && err == nil && (req.URL.Scheme != "https" || req.URL.Host != "git.example.com") {
			t.Errorf("%q leads to %s", link, next)
		}
	})
}

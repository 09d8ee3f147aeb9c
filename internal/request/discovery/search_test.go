package discovery_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/discovery"
)

func TestSearch(t *testing.T) {
	s := start(t)
	s.create("secret/data/a/cobweb", "secret/data/a/Web", "secret/data/web/db", "old/webhook", "pki/roles/web", "transit/keys/web-key", "auth/approle/role/web")
	s.token()
	for query, want := range map[string][]string{
		"WEB":         {"auth/approle/role/web", "pki/roles/web", "secret/a/Web", "secret/web/", "transit/keys/web-key", "old/webhook", "secret/a/cobweb", "secret/web/db"},
		"db  web":     {"secret/web/db"},
		"secret/a/w":  {"secret/a/Web"},
		"user policy": {"sys/policies/acl/user"},
		"web.*":       nil,
	} {
		got, _ := s.search(s.Root, query, 50)
		expect(t, query, got, want...)
	}
	got, total := s.search(s.token("secret/metadata/a/* list", "pki/issue/web update", "transit/encrypt/* update", "old/* read"), "web", 2)
	expect(t, "few rights", append(got, fmt.Sprint(total)), "pki/roles/web", "secret/a/Web", "3")
	for _, body := range []string{`{}`, `{"query": " "}`, `{"query": "` + strings.Repeat("a ", 17) + `"}`, `{"query": "a", "limit": 0}`, `{"query": "a", "limit": 1001}`, `{"query": "` + strings.Repeat("a", 1025) + `"}`} {
		if _, err := s.Do(s.Root, engine.Update, "sys/internal/ui/search", body); err == nil {
			t.Errorf("accepted %.40s", body)
		}
	}
}

func TestSearchForgivesATypo(t *testing.T) {
	s := start(t)
	s.create("old/a/stripe/key", "old/b/stripe", "old/c/strife", "old/zürich", "pki/roles/web")
	similar := func(token, query string) (paths []string) {
		found := s.Must(token, engine.Update, "sys/internal/ui/search", fmt.Sprintf(`{"query": %q}`, query)).Data.(discovery.SearchResults)
		if found.Total != len(found.Results) || found.Total > 0 && found.Similar != nil {
			t.Errorf("%s: matches and guesses are mixed: %+v", query, found)
		}
		for _, item := range found.Similar {
			paths = append(paths, pathOf(item))
		}
		return paths
	}
	for _, query := range []string{"stirpe", "strpe", "strippe", "strype", "TSRIPE", "xtripe", "stripes"} {
		expect(t, query, similar(s.Root, query), "old/a/stripe/", "old/b/stripe", "old/a/stripe/key")
	}
	for query, want := range map[string][]string{
		"zurich": {"old/zürich"}, "web rloe": {"pki/roles/web"}, "b/stirpe": {"old/b/stripe"},
		"strife": nil, "wbe": nil, "stirep": nil, // an exact match, too short, and two typos
	} {
		expect(t, query, similar(s.Root, query), want...)
	}
	expect(t, "few rights", similar(s.token("old/b/* list"), "stirpe"), "old/b/stripe")
}

func TestSearchFindsOneAmong100000(t *testing.T) {
	s := server{activetest.StartOn(t, activetest.NewLazy())}
	s.Must(s.Root, engine.Update, "sys/mounts/old", `{"type": "kv"}`)
	for i := range 100_000 {
		s.create(fmt.Sprintf("old/many/%d/%d", i%100, i))
	}
	s.create("old/teams/payments/stripe")
	for _, token := range []string{s.Root, s.token("old/teams/payments/* list")} {
		got, _ := s.search(token, "stripe", 50)
		expect(t, "stripe", got, "old/teams/payments/stripe")
	}
	if got, total := s.search(s.Root, "many/ secret", 50); len(got) != 50 || total != 100_000 {
		t.Errorf("got %d of %d matches", len(got), total)
	}
	expect(t, "too many secrets to search all keys", s.searchKeys(s.Root, "", "absent"), "incomplete")
}

func randomRules(random *rand.Rand) (rules []string) {
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	for range 1 + random.IntN(6) {
		path := pick("old/", "old/", "secret/metadata/", "secret/+/", "+/", "transit/keys/") + pick("", "*", "*", "a", "a/", "a*", "a/*", "+/", "+/b/*", "a/b", "a/b/*", "ab/+", "b/x")
		rules = append(rules, path+" "+pick("list", "list", "scan", "list scan read", "read", "deny",
			`list scan; list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}"`, `list; min_wrapping_ttl = "1s"`))
	}
	return rules
}

// listable sends every list and scan, and returns the paths that they show.
func (s server) listable(token string) map[string]bool {
	paths := map[string]bool{}
	for base, shown := range map[string]string{"old/": "old/", "secret/metadata/": "secret/", "transit/keys/": "transit/keys/"} {
		for _, folder := range []string{"", "a/", "a/b/", "a/b/c/", "ab/", "b/", "b/b/"} {
			for _, op := range []engine.Operation{engine.List, engine.Scan} {
				if resp, err := s.Do(token, op, base+folder, ""); err == nil {
					for _, key := range activetest.Data(s.T, resp)["keys"].([]any) {
						paths[shown+folder+key.(string)] = true
					}
				}
			}
		}
	}
	return paths
}

func TestSearchShowsWhatListsShow(t *testing.T) {
	s := start(t)
	for _, name := range []string{"a", "a-1", "a/b", "a/b/c/x", "a/b/x", "a/x", "ab/x", "b/b/x", "b/x", "x"} {
		s.create("old/"+name, "secret/data/"+name)
	}
	s.create("transit/keys/a", "transit/keys/x")
	random, compared := rand.New(rand.NewPCG(45, 0)), 0
	for range 500 {
		rules := randomRules(random)
		token := s.token(append(rules, "sys/internal/ui/* read update")...) // a deny on +/* would close these
		want := s.listable(token)
		for _, item := range s.usable(token, "") {
			if !item.Wildcard && item.Name != "" {
				want[pathOf(item.Item)] = true
			}
		}
		got, _ := s.search(token, "/", 1000)
		got = slices.DeleteFunc(got, func(path string) bool { return strings.HasPrefix(path, "sys/") || strings.HasPrefix(path, "identity/") })
		slices.Sort(got)
		expect(t, rules, got, slices.Sorted(maps.Keys(want))...)
		compared += len(got)
	}
	if compared < 2000 {
		t.Errorf("only %d names were compared", compared)
	}
}

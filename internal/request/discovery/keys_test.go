package discovery_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/discovery"
)

// searchKeys returns "PATH: KEYS" for each match, and then "denied" and "incomplete" if the response says so.
func (s server) searchKeys(token, namespace, query string) (lines []string) {
	s.T.Helper()
	resp := s.Must(token, engine.Update, namespace+"sys/internal/ui/search", fmt.Sprintf(`{"query": %q, "keys": true}`, query))
	found := resp.Data.(discovery.SearchResults)
	if raw, _ := json.Marshal(found); strings.Contains(string(raw), "hidden") {
		s.T.Errorf("the response has a value: %s", raw)
	}

	for _, match := range found.Keys.Results {
		lines = append(lines, pathOf(match.Item)+": "+strings.Join(match.Keys, " "))
	}
	if found.Keys.Denied {
		lines = append(lines, "denied")
	}
	if found.Incomplete {
		lines = append(lines, "incomplete")
	}
	return lines
}

func TestSearchFindsKeyNames(t *testing.T) {
	s := start(t)
	for path, body := range map[string]string{
		"secret/data/dev/app":  `{"data": {"OLD_STRIPE_WEBHOOK": "hidden", "list": [{"hidden": 1}]}}`,
		"secret/data/prod/app": `{"data": {"STRIPE_WEBHOOK_2": "hidden", "STRIPE_WEBHOOK": "hidden", "a": {"Zürich": 1}, "b": {"Zürich": 2}}}`,
		"secret/data/deleted":  `{"data": {"stripe_webhook": "hidden"}}`,
		"secret/data/renamed":  `{"data": {"stripe_webhook": "hidden"}}`,
		"secret/data/many":     `{"data": {"x1": 1, "x2": 1, "x3": 1, "x4": 1, "x5": 1, "x6": 1, "x": 1, "\ud800": 1}}`,
		"old/app":              `{"stripe_webhook": "{\"hidden\": 1}"}`,
	} {
		s.Must(s.Root, engine.Update, path, body)
	}
	s.Must(s.Root, engine.Delete, "secret/data/deleted", "")
	s.create("secret/data/renamed")

	const dev, prod, old = "secret/dev/app: OLD_STRIPE_WEBHOOK", "secret/prod/app: STRIPE_WEBHOOK STRIPE_WEBHOOK_2", "old/app: stripe_webhook"
	for query, want := range map[string][]string{
		"Stripe_Webhook":      {old, prod, dev},
		"stripe_webhook prod": {prod},
		"webhook old_":        {dev},
		"ZÜRICH":              {"secret/prod/app: Zürich"},
		"x many":              {"secret/many: x x1 x2 x3 x4"},
		"hidden":              nil,
		"app":                 nil, // these match by name
	} {
		expect(t, query, s.searchKeys(s.Root, "", query), want...)
	}

	for rules, want := range map[string][]string{
		"secret/metadata/* list|old/* list":                                          {"denied"},
		"secret/data/* read|old/* read":                                              nil, // it cannot learn the paths
		"secret/data/dev/app read":                                                   {dev},
		"secret/metadata/prod/* list|secret/subkeys/* read":                          {prod},
		"secret/metadata/* list|secret/data/* read|secret/data/prod/* deny":          {dev, "denied"},
		`secret/metadata/* list|secret/data/* read; min_wrapping_ttl = "1s"`:         {"denied"},
		`secret/metadata/* list|secret/data/* read; required_parameters = ["other"]`: {"denied"},
		"old/* list read": {old},
		"old/* list|old/subkeys/* read|old/data/* read": {"denied"},
	} {
		expect(t, rules, s.searchKeys(s.token(strings.Split(rules, "|")...), "", "stripe_webhook"), want...)
	}

	s.Must(s.Root, engine.Update, "sys/namespaces/team", "{}")
	s.Must(s.Root, engine.Update, "team/sys/mounts/secret", `{"type": "kv-v2"}`)
	s.Must(s.Root, engine.Update, "team/secret/data/own", `{"data": {"stripe_webhook": "hidden"}}`)
	expect(t, "in a namespace", s.searchKeys(s.token("team/secret/* list read"), "team/", "webhook"), "secret/own: stripe_webhook")
	expect(t, "read in the parent", s.searchKeys(s.token("team/secret/* list", "secret/* read"), "team/", "webhook"), "denied")
}

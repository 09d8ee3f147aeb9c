package kube

import (
	"strings"
	"testing"
)

func TestParseSelector(t *testing.T) {
	for text, want := range map[string]string{
		`{"matchLabels":{"team":"a","example.com/tier":"1"}}`:                                                  "example.com/tier=1,team=a",
		"{\r\n\t\"matchLabels\": {\r\n\t\t\"team\": \"a\"\r\n\t}\r\n}\r\n":                                     "team=a",
		`{"matchLabels":{"example.com\/tier":"1"}}`:                                                            "example.com/tier=1",
		"\ufeff---\nmatchLabels:\n  on: no\n  version: 1.10\n":                                                 "on=no,version=1.10",
		"matchExpressions:\n- {key: team, operator: In, values: [a, b]}\n- {key: old, operator: DoesNotExist}": "!old,team in (a,b)",
	} {
		if got, err := ParseSelector(text, "namespaces"); err != nil || got.String() != want {
			t.Errorf("%q: %v, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", " \n", "null", "{}", `{"matchLabels":{}}`, "team=a", `{"team":"a"}`, `{"matchLabels":`, `{"matchLabels":{"a":"b"},"matchExpression":[]}`,
		`{"matchLabels":{"a":"b"},"matchLabels":{"c":"d"}}`, `{"matchLabels":{"a":"b","a":"c"}}`, `{"matchLabels":{"a":"*"}}`, `{"matchLabels":{"a":["b"]}}`,
		"matchLabels: {a: b}\n---\nmatchLabels: {c: d}", `{"matchExpressions":[null]}`, `{"matchExpressions":[{"key":"a","operator":"Near"}]}`,
		`{"matchExpressions":[{"key":"a","operator":"NotIn"}]}`, `{"matchExpressions":[{"key":"a","operator":"Exists","value":"b"}]}`,
		"matchLabels: {a: b}" + strings.Repeat(" ", 16<<10),
	} {
		if got, err := ParseSelector(text, "namespaces"); err == nil {
			t.Errorf("%.80q is accepted as %v", text, got)
		}
	}
}

func FuzzParseSelector(f *testing.F) {
	f.Add(`{"matchLabels":{"team":"a"}}`)
	f.Add("matchExpressions:\n- {key: team, operator: In, values: [a]}")
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := ParseSelector(text, "namespaces"); err == nil && s.Empty() {
			t.Errorf("%q matches every namespace", text)
		}
	})
}

func TestParseRules(t *testing.T) {
	for text, name := range map[string]string{
		`{"rules":[{"apiGroups":[""],"resources":["pods\/log"],"resourceNames":["a"],"verbs":["get"]}]}`:                                           "a",
		"\ufeffkind: Role\r\nmetadata: {name: x}\r\nrules:\r\n- {apiGroups: [''], resources: [pods/log], resourceNames: [1.10], verbs: [get]}\r\n": "1.10",
	} {
		if got, err := ParseRules(text); err != nil || len(got) != 1 || got[0].Resources[0] != "pods/log" || *got[0].ResourceNames[0] != name || len(got[0].APIGroups) != 1 {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{
		"", "x", "foo: 1", "rules: [null]", "rules: [{resources: [pods]}]", "rules: [{verbs: [get], resourceName: [a]}]", "rules: [{verbs: [get], resourceNames: [~]}]",
		"rules: [{verbs: [get], resourceNames: [a], resourceNames: []}]", "rules: [{verbs: [get]}]\n---\nrules: []", "rules: [{verbs: [get]}]" + strings.Repeat(" ", 256<<10),
	} {
		if got, err := ParseRules(text); err == nil {
			t.Errorf("%.80q is accepted as %+v", text, got)
		}
	}
}

func FuzzParseRules(f *testing.F) {
	f.Add("rules:\n- {apiGroups: [''], resources: [pods], resourceNames: [a], verbs: [get]}")
	f.Fuzz(func(t *testing.T, text string) {
		rules, _ := ParseRules(text)
		for _, r := range rules {
			if len(r.Verbs) == 0 {
				t.Errorf("%q has a rule without verbs", text)
			}
		}
	})
}

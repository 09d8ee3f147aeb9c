package serverconfig

import "testing"

func TestEqual(t *testing.T) {
	for _, c := range []struct {
		want, got string
		same      bool
	}{
		{`"24h"`, `86400`, true}, {`"24h"`, `86401`, false}, {`3600`, `"1h0m0s"`, true}, {`"1d"`, `86400`, true},
		{`"a, b"`, `["b","a"]`, true}, {`["a"]`, `["a","b"]`, false}, {`["a","b"]`, `["a"]`, false}, {`["a","b"]`, `"a,b"`, true},
		{`["a"]`, `null`, false}, {`[]`, `null`, true}, {`""`, `["a"]`, false}, {`"Admin"`, `"admin"`, true}, {`"admin"`, `"Admin"`, false},
		{`"true"`, `true`, true}, {`"no"`, `false`, false}, {`false`, `true`, false}, {`"10.0.0.1/32"`, `["10.0.0.1"]`, true},
		{`{"a":"1"}`, `{"a":"1","b":"2"}`, false}, {`"a=b"`, `{"a":"b"}`, true}, {`{"a":["x"]}`, `{"a":["y"]}`, false},
		{`9007199254740993`, `9007199254740992`, false}, {`""`, `"0"`, false}, {`["007"]`, `["7"]`, false}, {`"system"`, `""`, false},
	} {
		var want, got any
		if decode([]byte(c.want), &want) != nil || decode([]byte(c.got), &got) != nil {
			t.Fatalf("%s or %s is not JSON", c.want, c.got)
		}
		if equal(want, got, false) != c.same {
			t.Errorf("equal(%s, %s) is %t", c.want, c.got, !c.same)
		}
	}
}

func TestCleanPath(t *testing.T) {
	if path, err := CleanPath("/pki/roles/web/"); path != "pki/roles/web" || err != nil {
		t.Errorf("got %q, %v", path, err)
	}
	for _, path := range []string{"", "/", "a//b", "a/../b", "a/./b", "a?help=1", "a#b", "a%2Fb", "a\nb", "a /b", `a\b`, "a\u200bb"} {
		if cleaned, err := CleanPath(path); err == nil {
			t.Errorf("%q is accepted as %q", path, cleaned)
		}
	}
}

// Help and state come from a server that a tenant chose.
func FuzzObject(f *testing.F) {
	f.Add([]byte(`{"openapi":{"paths":{"/role/{name}":{"get":{},"post":{"requestBody":{"content":{"application/json":{"schema":{"properties":{"a":{"default":1},"b":{}}}}}}}}}}}`),
		[]byte(`{"a":"1d,x=y"}`), []byte(`{"a":[{"x":"y"}],"b":"[1]"}`))
	f.Fuzz(func(t *testing.T, help, spec, data []byte) {
		schema, helpErr := ParseHelp(help)
		values, specErr := DecodeValues(spec)
		state, dataErr := DecodeValues(data)
		if helpErr != nil || specErr != nil || dataErr != nil {
			return
		}
		object, err := NewObject(Spec{Path: "auth/a/role/b", Values: values, Complete: true}, schema)
		if err != nil {
			return
		}
		baseline := object.Baseline(state)
		object.Drift(state, baseline)
		if resets := object.Resets(state, &baseline); len(resets) > 0 {
			t.Errorf("%v are reset although the state is the baseline", resets)
		}
	})
}

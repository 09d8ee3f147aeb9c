package kv

import (
	"strings"
	"testing"
)

func TestAccessCommandsKeepNamesApart(t *testing.T) {
	n := newNamesTest(newTreeTest(t, startTreeServer(t)))
	n.put(treeData, "v2/db", "v2/db ")
	n.write("identity/entity", `{"name":"al ","policies":["tree"]}`)
	n.login("v2/data/db read")

	for line, want := range map[string]string{
		"token|capabilities|" + n.token + "|v2/data/db":  "read",
		"token|capabilities|" + n.token + "|v2/data/db ": "deny",
		"policy|who|v2/data/db ":                         `"v2/data/db "`,
		"policy|who|v2/data/db":                          `entity "al "`,
		"policy|explain|v2/data/db ":                     `read "v2/data/db "`,
		"token|create|-policy=p\u3164":                   `["default" "p\u3164"]`,
	} {
		if got := n.tty.Run(strings.Split(line, "|")...); !strings.Contains(got.Stdout, want) {
			t.Errorf("%+q: want %s in %+v", line, want, got)
		}
	}

	if got := n.succeed(n.pipe, "policy", "explain", "v2/data/db "); !strings.Contains(got, "read v2/data/db \n") {
		t.Errorf("a pipe got %q", got)
	}
}

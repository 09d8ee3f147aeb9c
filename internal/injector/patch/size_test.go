package patch

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestAnnotationsCannotGrowWithoutLimit(t *testing.T) {
	long := "/" + strings.Repeat("x", 100<<10)
	doubling := "[" + strings.Repeat(`{"op":"copy","from":"/env","path":"/env/-"},`, 13) + `{"op":"remove","path":"/env"}]`
	for _, c := range []struct {
		key, value          string
		secrets, containers int
	}{
		{"agent-json-patch", doubling, 1, 1},
		{"agent-init-json-patch", doubling, 1, 1},
		{"agent-inject-template-0", long + long + long, 1, 1},
		{"agent-inject-command", long, 30, 1},
		{"secret-volume-path-0", long, 1, 30},
	} {
		all := map[string]string{Prefix + "agent-inject": "true", Prefix + "role": "app", Prefix + c.key: c.value}
		for i := range c.secrets {
			all[fmt.Sprint(Prefix, "agent-inject-secret-", i)] = "secret/app"
		}
		text, err := json.Marshal(object{"metadata": object{"annotations": all}, "spec": object{"containers": make([]struct{}, c.containers)}})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := Build(text, cluster(true)); !strings.Contains(fmt.Sprint(err), "exceed") {
			t.Errorf("%s: %.200v", c.key, err)
		}
	}
}

package policy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

func TestSolve(t *testing.T) {
	expand := strings.NewReplacer("X", "{{identity.entity.metadata.x}}", "Y", "{{identity.entity.metadata.y}}")
	solve := func(pattern, path string) ([]Bindings, bool) {
		return Salvage("p", `path "`+expand.Replace(pattern)+`" {}`).Rules[0].Solve(engine.Read, path)
	}
	for _, c := range []struct{ pattern, path, want string }{
		{"+/X/*", "kv/a/b/c", "[[x:a]]"}, {"X/X", "a/a", "[[x:a]]"}, {"X/X", "a/b", "[]"}, {"kv/X", "kv/a/b", "[]"}, {"kv/X", "kv/*", "[]"},
		{"kv/t-X*", "kv/t-ab/c", "[[x:ab] [x:a]]"}, {"X-Y", "a-b-c", "[[x:a-b y:c] [x:a y:b-c]]"}, {"X*", "aé", "[[x:aé] [x:a]]"},
	} {
		solutions, complete := solve(c.pattern, c.path)
		if got := strings.NewReplacer("map", "", "identity.entity.metadata.", "").Replace(fmt.Sprint(solutions)); got != c.want || !complete {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	if _, complete := solve("XY!", strings.Repeat("a", 500)); complete {
		t.Error("the search is not bounded")
	}
}

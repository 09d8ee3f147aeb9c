package transform

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
)

func numbered(pattern string, n int) (patterns []string) {
	for i := range n {
		patterns = append(patterns, fmt.Sprint(pattern, i))
	}
	return patterns
}

func TestPatternsShareOneBudget(t *testing.T) {
	large := strings.Repeat("a{999}", 5)
	for _, test := range []struct {
		includes []string
		valid    bool
	}{
		{numbered(large, 128), false}, {numbered(strings.Repeat(`\pL`, 200), 128), false}, {[]string{strings.Repeat(`\pL`, 2000)}, false},
		{slices.Repeat([]string{large}, 64*128), true}, {numbered(`^(?i)database_[a-z0-9_]+_`, 256), true},
	} {
		_, err := Library{}.Resolve(t.Context(), "shop", v1beta1.Transformation{Includes: test.includes})
		checked := Check(&v1beta1.SecretTransformationSpec{Excludes: test.includes})
		if (err == nil) != test.valid || (checked == nil) != test.valid {
			t.Errorf("%d times %.40s: %v, %v", len(test.includes), test.includes[0], err, checked)
		}
	}
	var budget Budget
	for range 16 { // as the parts of a VaultSecret
		if _, err := budget.Compile(nil, nil, []v1beta1.KeyRewrite{{Pattern: large}}); err != nil {
			return
		}
	}
	t.Error("each list has its own budget")
}

func TestSlowFiltersEnd(t *testing.T) {
	for _, keys := range [][]string{{strings.Repeat("a", 4<<20)}, numbered(strings.Repeat("a", 240), 100_000)} {
		var budget Budget
		mapper, err := budget.Compile(nil, []string{"(?:[ab]?){1000}c"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		budget.spent = maxPatternTime - 50*time.Millisecond
		if _, err := mapper.Filter(keys); err == nil {
			t.Errorf("%d keys are filtered without a deadline", len(keys))
		}
	}
}

func TestRewriteIsBounded(t *testing.T) {
	mapper, err := new(Budget).Compile(nil, nil, []v1beta1.KeyRewrite{{Pattern: ".", Replacement: strings.Repeat("x", 512)}})
	if err != nil {
		t.Fatal(err)
	}
	if name, err := mapper.Rename(strings.Repeat("k", 10_000), func(string) error { return nil }); err == nil {
		t.Errorf("the name has %d bytes", len(name))
	}
}

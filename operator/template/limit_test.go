package template

import (
	"fmt"
	"strings"
	"testing"
	texttemplate "text/template"
	"time"

	"github.com/strongroom/strongroom/internal/templatelimit/templatelimittest"
)

// untimed returns a budget whose deadline does not depend on the machine's load.
func untimed() *budget { return &budget{deadline: time.Now().Add(time.Hour)} }

func TestEveryFunctionIsBounded(t *testing.T) {
	templatelimittest.Walk(t, limit, func() texttemplate.FuncMap {
		return functions(&budget{deadline: time.Now().Add(maxTime)}, &hasher{})
	})
}

func TestMemoryIsBounded(t *testing.T) {
	const big = `{{ $a := repeat 1000000 "x" }}`
	nested := func(open string, n int, inside string) string {
		return strings.Repeat(open, n) + inside + strings.Repeat("{{end}}", n)
	}
	for _, test := range []struct{ text, want string }{
		{big + `{{ printf (repeat 1000 "%[1]s") $a }}`, "longer than"},
		{`{{ printf "%999v" (split "" (repeat 300000 "x")) }}`, "longer than"},
		{big + `{{ print` + strings.Repeat(" $a", 60) + ` }}`, "arguments are larger"},
		{big + strings.Repeat(`{{ $b := upper $a }}`, 500), "exceed 64 MiB"},
		{`{{ $a := repeat 1000000 "x" }}{{ template "key" }}`, "exceed 64 MiB"},
		{`{{ print (repeat 9000 "[") (repeat 9000 "]") | fromJson | toPrettyJson }}`, "nested too deeply"},
		{nested("{{if 1}}", 100, `{{ template "key" }}`), "nested too deeply"},
		{nested("{{range 0}}{{else}}", 5000, ""), "nested too deeply"},
		{`{{ __nest -1000000 }}`, "not defined"},
		{`{{ regexMatch (print "(?:" (repeat 1000 "a") "){1000}") "a" }}`, "too large"},
	} {
		budget := untimed()
		var err error
		allocated := templatelimittest.Allocated(func() {
			_, err = render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", test.text, nil, budget)
		})
		if err == nil || !strings.Contains(err.Error(), test.want) || allocated > 2*maxAllocated {
			t.Errorf("%.80s allocates %d MiB: %.200v", test.text, allocated>>20, err)
		}
	}
}

func TestLargeValidTemplates(t *testing.T) {
	secrets := map[string]any{}
	for i := range 1000 {
		secrets[fmt.Sprint("KEY_", i)] = strings.Repeat("v", 50)
	}
	for _, text := range []string{
		`{{ $d := dict }}{{ range $k := keys . }}{{ $_ := set $d (lower $k) (get $ $k) }}{{ end }}{{ toPrettyJson $d }}`,
		`{{ $s := "" }}{{ range $k, $v := . }}{{ $s = printf "%s%s=%s\n" $s $k $v }}{{ end }}{{ regexReplaceAll "\\s+" $s " " }}`,
	} {
		budget := untimed()
		if out, err := render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", text, secrets, budget); err != nil || len(out) < 50_000 {
			t.Errorf("%s: %d bytes, %v", text, len(out), err)
		}
	}
}

func TestRedactionDoesNotGrow(t *testing.T) {
	var values []any
	for range 12 {
		values = append(values, "reda", "cted")
	}
	if got := redact("a reda b", map[string]any{"K": values}); got != "a [redacted] b" {
		t.Errorf("%.100s", got)
	}
}

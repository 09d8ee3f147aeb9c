package policy

import (
	"fmt"
	"strings"
	"testing"
	"text/template"

	"github.com/strongroom/strongroom/internal/base/templatelimit/templatelimittest"
	"github.com/strongroom/strongroom/internal/engine"
)

func TestEveryListFilterFunctionIsBounded(t *testing.T) {
	templatelimittest.Walk(t, maxFilterPath, func() template.FuncMap { return maxFilterPath.Funcs(listFilterFunctions()) })
	repeated := `{{ $a := replace "" "xxxxxxxxxxxxxxxxxxxx" "xxxxxxxxxxxxxxxxxxxx" | replace "x" "xxxxxxxxxxxxxxxxxxxx" }}{{ $a }}{{ $a }}{{ .key }}`
	if _, err := parseListFilter(repeated); err == nil || !strings.Contains(err.Error(), "16 KiB") {
		t.Errorf("a filter that repeats a long variable: %v", err)
	}
}

func TestLongTemplateValuesGrantNothingAndStillDeny(t *testing.T) {
	names := strings.Repeat("{{identity.entity.name}}", 1000)
	p, err := Parse("p", `path "a/`+names+`" { capabilities = ["read"] } path "b/`+names+`" { capabilities = ["deny"] }`)
	if err != nil {
		t.Fatal(err)
	}
	filled := p.Fill(func([]string) (string, bool) { return strings.Repeat("x", 512), true })
	if len(filled.Rules) != 1 || filled.Rules[0].Path != "b/*" || len(filled.Limits) != 2 || len(filled.Limits[0].Path) > 2*maxValues {
		t.Errorf("%d rules and %d limits", len(filled.Rules), len(filled.Limits))
	}
}

func TestTemplatedPathsShareOneBudget(t *testing.T) {
	text := `path "open" { capabilities = ["read"] }`
	for i := range 600 {
		text += fmt.Sprintf(` path "%d/%s" { capabilities = ["read"] }`, i, strings.Repeat("{{identity.entity.name}}", 8))
	}
	p, err := Parse("p", text)
	if err != nil {
		t.Fatal(err)
	}
	for _, policies := range [][]*Policy{{p}, {p, nil, p}} {
		filled := FillAll(policies, func([]string) (string, bool) { return strings.Repeat("x", 512), true })
		if allowed := Compile(policies...).With(filled...).Decide(engine.Read, "open", nil).Allowed; allowed != (len(policies) == 1) {
			t.Errorf("%d policies: allowed is %v", len(policies), allowed)
		}
	}
}

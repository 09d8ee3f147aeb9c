package policy

import (
	"strings"
	"testing"
	"text/template"

	"github.com/strongroom/strongroom/internal/templatelimit/templatelimittest"
)

func TestEveryListFilterFunctionIsBounded(t *testing.T) {
	templatelimittest.Walk(t, maxFilterPath, func() template.FuncMap { return maxFilterPath.Funcs(listFilterFunctions(), nil) })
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

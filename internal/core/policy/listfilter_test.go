package policy

import (
	"strconv"
	"strings"
	"testing"
)

func TestBadListFiltersAreRefused(t *testing.T) {
	values := []string{"true", `["{{ .key }}"]`}
	for _, text := range []string{
		"secret/data/app", " ", "{{ .key", "{{ .Key }}", "{{ key }}", "{{identity.entity.name}}/{{ .key }}", `{{ printf "%999999s" .key }}`,
		"{{ range 1000000000 }}{{ end }}{{ .key }}", `{{ define "a" }}{{ .key }}{{ end }}`, "{{ .key" + strings.Repeat(` | replace "" "xxxx"`, 40) + " }}",
	} {
		values = append(values, strconv.Quote(text))
	}
	for _, value := range values {
		if _, err := Parse("p", `path "a/" { `+listFilterKey+` = `+value+` }`); err == nil || !strings.Contains(err.Error(), "Write a template such as") {
			t.Errorf("%s: %v", value, err)
		}
	}
}

func FuzzListFilter(f *testing.F) {
	f.Add(`{{ .path | replace "/metadata/" "/data/" }}{{ lowercase .key }}`, "app")
	f.Fuzz(func(t *testing.T, text, key string) {
		if filter, err := parseListFilter(text); err == nil {
			if path, _ := filter.Path("a/", key); len(path) > int(maxFilterPath) {
				t.Errorf("the path has %d bytes", len(path))
			}
		}
	})
}

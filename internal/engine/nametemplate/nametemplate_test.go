package nametemplate

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/base/templatelimit/templatelimittest"
)

func TestEveryFunctionIsBounded(t *testing.T) { templatelimittest.Walk(t, limit, functions) }

func TestLongNamesAreRefused(t *testing.T) {
	for _, text := range []string{
		`{{ $a := printf "%01000d" 0 }}{{ $a | replace "0" $a | replace "0" $a | truncate 8 }}`,
		`{{ printf "%999999d" 0 | truncate 8 }}`, `{{ printf "%*d" 999999 0 | truncate 8 }}`,
		`{{ $a := "x" }}` + strings.Repeat(`{{ $a = print $a $a }}`, 22), `{{ "x"` + strings.Repeat(" | base64", 50) + ` | truncate 8 }}`,
		`{{ "\\"` + strings.Repeat(" | js", 22) + ` | truncate 8 }}`, `{{ $a := printf "%9000d" 0 }}{{ $a }}{{ $a }}`,
	} {
		parsed, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Execute(parsed, nil); !errors.Is(err, templatelimit.ErrTooLong) {
			t.Errorf("%.80s: %v", text, err)
		}
	}
}

func TestConditions(t *testing.T) {
	for text, want := range map[string]string{
		`{{ if eq .Role "writer" }}rw{{ else if eq .Role "reader" }}ro{{ else }}none{{ end }}`:             "ro",
		`{{ with .Name }}{{ . }}{{ else with .Role }}{{ if . }}{{ . | truncate 4 }}{{ end }}{{ end }}-app`: "read-app",
	} {
		parsed, err := Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got, err := Execute(parsed, struct{ Name, Role string }{"", "reader"}); got != want {
			t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
		}
	}
}

func TestLoopsAreRefusedInEveryBranch(t *testing.T) {
	for _, loop := range []string{`{{ range 9 }}{{ end }}`, `{{ template "name" }}`} {
		for _, outer := range []string{"#", `{{ if 1 }}#{{ end }}`, `{{ if 1 }}{{ else }}#{{ end }}`, `{{ with 1 }}#{{ end }}`,
			`{{ with 1 }}{{ else with 2 }}{{ if 3 }}#{{ end }}{{ end }}`, `{{ define "name" }}#{{ end }}`, `{{ block "b" . }}#{{ end }}`} {
			text := strings.Replace(outer, "#", loop, 1)
			if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "range") {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

package nametemplate

import (
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/templatelimit"
	"github.com/strongroom/strongroom/internal/templatelimit/templatelimittest"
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

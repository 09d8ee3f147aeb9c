package templatelimit_test

import (
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

const limit templatelimit.Limit = 16 << 10

func TestPrintf(t *testing.T) {
	for _, format := range []string{"%[2]s-%[1]05d", "%*s", "%d%% %-20.3s|", "%d", "100%", "%999d %q"} {
		if got, err := limit.Printf(format, 7, "seven"); err != nil || got != fmt.Sprintf(format, 7, "seven") {
			t.Errorf("%s: %q, %v", format, got, err)
		}
	}
	for format, arguments := range map[string][]any{
		"%999999d": {1}, "%.999999f": {1.0}, "%*d": {-999999, 1}, "%.*d": {uint(999999), 1}, "%999v": {make([]string, 1000)},
		strings.Repeat("%[1]s", 100): {strings.Repeat("x", 9000)}, strings.Repeat("%[1]f", 1000): {1e308},
		strings.Repeat("%9999T", 100): slices.Repeat([]any{1}, 100),
	} {
		if _, err := limit.Printf(format, arguments...); !errors.Is(err, templatelimit.ErrTooLong) {
			t.Errorf("%.20s: %v", format, err)
		}
	}
}

func TestCompileRegexp(t *testing.T) {
	for pattern, valid := range map[string]bool{
		`^([a-z0-9]{1,63}\.){1,10}[a-z]{2,63}$`: true, `.{1,1000}`: true, `(`: false,
		`(?:` + strings.Repeat("a", 400) + `){1000}`: false, strings.Repeat("(a?)", 200) + `.{1000}.{1000}`: false,
	} {
		if _, err := templatelimit.CompileRegexp(pattern); (err == nil) != valid {
			t.Errorf("%.40s: %v", pattern, err)
		}
	}
}

func TestRegexpBudgetBoundsMemory(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	for _, pattern := range []string{
		"a", strings.Repeat("a{999}", 5), strings.Repeat(`\pL`, 200), `^[\pL\d]{1,63}$`, `^\pL{400}$`,
		"^" + strings.Repeat("(", 300) + `\pL` + strings.Repeat(")", 300) + "$",
	} {
		var budget templatelimit.RegexpBudget
		var kept []*regexp.Regexp
		before := heap()
		for re, err := budget.Compile(pattern); err == nil; re, err = budget.Compile(pattern) {
			kept = append(kept, re)
		}
		if used := heap() - before; len(kept) == 0 || used > 24<<20 {
			t.Errorf("%d times %.40s take %d MiB", len(kept), pattern, used>>20)
		}
		runtime.KeepAlive(kept)
	}
}

func TestReplaceRegexp(t *testing.T) {
	text := strings.Repeat("aä b\n", 500) // long enough to be tried on a reader first
	for _, pattern := range []string{`\s+`, `^a`, `(?m)^a`, `\b`, `x*`, `$`, `(ä)`, `\Qb`, `nothing`} {
		re := regexp.MustCompile(pattern)
		if got, err := limit.ReplaceRegexp(re, text, "<$1>", func() error { return nil }); err != nil || got != re.ReplaceAllString(text, "<$1>") {
			t.Errorf("%s: %v", pattern, err)
		}
	}
}

func failAfter(checks int) func() error {
	return func() error {
		checks--
		if checks < 0 {
			return errors.New("no time is left")
		}
		return nil
	}
}

// Each of these searches takes hours if nothing interrupts it.
func TestSlowSearchesEnd(t *testing.T) {
	text := strings.Repeat("a", 4<<20)
	for pattern, all := range map[string]bool{`a*b|a`: true, `^a|\Ba*b|a`: true, strings.Repeat(`(a?)`, 50) + strings.Repeat(`[ab]{1000}`, 4) + "c": false} {
		if err := templatelimit.CheckSearch(regexp.MustCompile(pattern), text, all, failAfter(100)); err == nil {
			t.Errorf("%.40s is accepted", pattern)
		}
	}
}

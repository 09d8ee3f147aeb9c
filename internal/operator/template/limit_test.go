package template

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	texttemplate "text/template"
	"time"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/base/templatelimit/templatelimittest"
)

// usedCPU is a stopwatch that stands still.
type usedCPU time.Duration

func (u usedCPU) Exceeds(limit time.Duration) bool { return time.Duration(u) > limit }

// untimed returns a budget that does not depend on the machine's speed.
func untimed() *budget { return &budget{cpu: usedCPU(0)} }

func TestExhaustiveFunctionsAreBounded(t *testing.T) {
	templatelimittest.Walk(t, limit, func() texttemplate.FuncMap {
		cpu := templatelimit.StartStopwatch()
		t.Cleanup(func() { cpu.Stop() })
		return functions(&budget{cpu: cpu, holdsTurn: true}, &hasher{})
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
		{big + strings.Repeat(`{{ $b := slice (upper $a) 0 1 }}`, 500), "exceed 64 MiB"},
		{big + strings.Repeat(`{{ $b := last (split "," (print $a ",y")) }}`, 500), "exceed 64 MiB"},
		{big + `{{ $l := list $a }}` + strings.Repeat(`{{ $b := split "," $l }}`, 500), "exceed 64 MiB"},
		{big + strings.Repeat(`{{ $b := cat $a }}`, 500), "exceed 64 MiB"},
		{big + strings.Repeat(`{{ $b := trim (print $a " ") }}`, 500), "exceed 64 MiB"},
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
		if err == nil || !strings.Contains(err.Error(), test.want) || allocated > 6*maxRetained {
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

func TestGarbageIsNotCharged(t *testing.T) {
	bundle := func(width, lines int) string { return strings.Repeat(strings.Repeat("A", width)+"\n", lines) }
	const collect = `{{ $s := "" }}{{ range splitList "\n" (trim .pem) }}{{ $s = printf "%s%s\n" $s . }}{{ end }}{{ $s }}`
	for _, test := range []struct{ text, pem string }{
		{collect, bundle(64, 1900)},
		{collect, bundle(2047, 512)}, // 1 MiB
		{`{{ range 400 }}{{ $_ := splitList "\n" $.pem }}{{ end }}{{ .pem }}`, bundle(64, 4000)},
	} {
		budget := untimed()
		out, err := render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", test.text, map[string]any{"pem": test.pem}, budget)
		if err != nil || string(out) != test.pem {
			t.Errorf("%s with %d bytes: %v", test.text, len(test.pem), err)
		}
	}
}

func TestFirstAndLastDoNotWalkTheList(t *testing.T) {
	budget, list := untimed(), make([]string, 1<<20) // too long for the arguments of a measured function
	allocated := templatelimittest.Allocated(func() {
		if _, err := render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", `{{ first .l }}{{ last .l }}`, map[string]any{"l": list}, budget); err != nil {
			t.Error(err)
		}
	})
	if allocated > 8<<20 {
		t.Errorf("allocated %d MiB", allocated>>20)
	}
}

func TestCheckRefusesWhatIsTooLongToParse(t *testing.T) {
	if err := (Set{Keys: map[string]string{"key": strings.Repeat("{{if 1}}", 40_000)}}).Check(); err == nil || !strings.Contains(err.Error(), tooMuch) {
		t.Error(err)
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

func TestOnlyLargeRendersTakeTheSlot(t *testing.T) {
	const large = `{{ $a := repeat 1000000 "x" }}{{ $b := print $a }}{{ $c := print $a }}`
	for text, want := range map[string]int{"": 0, large: 1} {
		taken := -1
		set := Set{Keys: map[string]string{"key": text + `{{ bcrypt "x" }}{{ first 1 }}`}, SaltKey: func() []byte {
			taken = len(largeRender)
			return make([]byte, 32)
		}}
		if _, err := set.Render(nil, nil); err == nil || taken != want || len(largeRender) != 0 {
			t.Errorf("%q: the slot is taken %d times during the render, and %d times after its error %v", text, taken, len(largeRender), err)
		}
	}
}

func TestWaitingForTheSlotTakesNoBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, slot := time.Now(), make(chan struct{}, 1)
		slot <- struct{}{}
		time.AfterFunc(time.Minute, func() { <-slot })
		cpu := templatelimit.StartStopwatch()
		defer cpu.Stop()
		budget := &budget{cpu: cpu, slot: slot}
		defer budget.release()
		_, err := render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", `{{ range 4 }}{{ $_ := repeat 1000000 "x" }}{{ end }}`, nil, budget)
		if err != nil || time.Since(start) != time.Minute {
			t.Errorf("after %s: %v", time.Since(start), err)
		}
	})
}

func TestNamespacesTakeTurnsAtTheSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slot := make(chan struct{}, 1)
		renderLarge := func(namespace string) {
			b := &budget{slot: slot, namespace: namespace, memory: memoryAccount{used: maxShared + 1}}
			defer b.release()
			_ = b.checkMemory()
			time.Sleep(maxTime)
		}

		var busy sync.WaitGroup
		defer busy.Wait()
		for range 16 {
			busy.Go(func() { renderLarge("busy") })
		}
		synctest.Wait()

		start := time.Now()
		renderLarge("other")
		if took := time.Since(start); took != 2*maxTime {
			t.Errorf("another namespace's render took %s", took)
		}
	})
}

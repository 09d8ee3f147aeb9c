package template

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	texttemplate "text/template"
	"time"

	"github.com/strongroom/strongroom/internal/base/templatelimit/templatelimittest"
)

func renderWith(budget *budget, text string) error {
	_, err := render(texttemplate.New("").Funcs(functions(budget, &hasher{})), "key", text, nil, budget)
	return err
}

func TestAppendingCopiesOnce(t *testing.T) {
	const once = 100 * 50_000
	for _, step := range []string{`cat $s "x"`, `cat $s "x " | trim`, `list $s "x" | join ","`, `squote $s | toString`} {
		allocated := templatelimittest.Allocated(func() {
			if err := renderWith(untimed(), `{{ $s := repeat 50000 "x" }}{{ range 100 }}{{ $s = `+step+` }}{{ end }}`); err != nil {
				t.Error(err)
			}
		})
		if allocated > once*3/2 {
			t.Errorf("%s allocates %d bytes for strings of %d bytes", step, allocated, once)
		}
	}
}

func TestShortSubstringsDoNotPinTheirParents(t *testing.T) {
	text := `{{ $a := repeat 1000000 "x" }}` + strings.Repeat(`{{ $b := print $a (repeat 2000 "y") | trimPrefix $a }}`, 100)
	if err := renderWith(untimed(), text); err != nil {
		t.Error(err)
	}
}

func TestTimeOffTheCPUIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := Set{Keys: map[string]string{"key": `{{ bcrypt "x" | regexMatch "." }}`}, SaltKey: func() []byte {
			time.Sleep(time.Hour)
			return nil
		}}
		if _, err := set.Render(nil, nil); err != nil {
			t.Error(err)
		}
	})
}

func TestRunawayTemplateStops(t *testing.T) {
	set := Set{Keys: map[string]string{"key": `{{ range 9999 }}{{ $_ := bcrypt "x" }}{{ end }}`}, SaltKey: func() []byte { return nil }}
	_, err := set.Render(nil, nil)
	if problem, ok := errors.AsType[*Error](err); !ok || !strings.Contains(problem.Text, errTooSlow.Error()) {
		t.Error(err)
	}
}

func TestForcedCollectionsAreLimited(t *testing.T) {
	budget := untimed()
	budget.memory = memoryAccount{used: maxRetained - 3<<20, collectionTime: maxCollectionTime}
	err := renderWith(budget, `{{ range 1000 }}{{ $_ := repeat 1000000 "x" }}{{ end }}`)
	if err == nil || !strings.Contains(err.Error(), "freeing") {
		t.Error(err)
	}
}

func TestSlowRendersOfOneNamespaceTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		waitOf := func(namespace string, used time.Duration) time.Duration {
			start := time.Now()
			b := &budget{cpu: usedCPU(used), namespace: namespace}
			defer b.release()
			if err := b.chargeTime(); err != nil {
				t.Error(err)
			}
			defer time.Sleep(used)
			return time.Since(start)
		}

		var renders sync.WaitGroup
		defer renders.Wait()
		renders.Go(func() { waitOf("busy", maxTime) })
		synctest.Wait()

		for _, test := range []struct {
			namespace  string
			used, wait time.Duration
		}{{"busy", maxTime, maxTime}, {"busy", maxQuickTime, 0}, {"other", maxTime, 0}} {
			renders.Go(func() {
				if wait := waitOf(test.namespace, test.used); wait != test.wait {
					t.Errorf("%+v waits for %s", test, wait)
				}
			})
		}
	})
}

func TestSlowRenderFailsOnlyIfItBlocksAnotherNamespace(t *testing.T) {
	for waiter, want := range map[string]error{"own": nil, "other": errBlocksOthers} {
		synctest.Test(t, func(t *testing.T) {
			slot := make(chan struct{}, 1)
			holder := &budget{cpu: usedCPU(0), slot: slot, namespace: "own"}
			holder.acquireSlot()
			defer holder.release()
			time.Sleep(time.Hour)

			go func() {
				b := &budget{slot: slot, namespace: waiter}
				b.acquireSlot()
				b.release()
			}()
			synctest.Wait()
			if err := holder.chargeTime(); err != nil {
				t.Errorf("the time before the wait is charged: %v", err)
			}

			time.Sleep(maxBlockingTime + time.Second)
			if err := holder.chargeTime(); !errors.Is(err, want) {
				t.Errorf("while namespace %q waits: %v", waiter, err)
			}
		})
	}
}

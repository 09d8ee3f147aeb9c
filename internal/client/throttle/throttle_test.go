package throttle

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// gaps repeats an action n times, each requested pause after the previous one, and returns the times between them.
func gaps(t *testing.T, l *Limiter, n int, pause time.Duration) (all []time.Duration) {
	for range n {
		last := time.Now()
		time.Sleep(pause)
		l.Wait(t.Context())
		l.Record()
		all = append(all, time.Since(last))
	}
	return all
}

func TestLimiterBacksOffAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		l := &Limiter{Quiet: 3 * s, Burst: 2, Max: 10 * s}
		if got, want := gaps(t, l, 9, 0), []time.Duration{0, 0, 0, s, 2 * s, 4 * s, 8 * s, 10 * s, 10 * s}; !slices.Equal(got, want) {
			t.Errorf("a tight loop: %v, want %v", got, want)
		}
		if got, want := gaps(t, l, 6, 3*s), slices.Repeat([]time.Duration{3 * s}, 6); !slices.Equal(got, want) {
			t.Errorf("a normal schedule after the loop: %v, want %v", got, want)
		}
		if got, want := gaps(t, l, 3, 0), []time.Duration{0, 0, s}; !slices.Equal(got, want) {
			t.Errorf("the burst after recovery: %v, want %v", got, want)
		}
	})
}

// No timing of requests gets more than the burst plus two actions per quiet period.
func TestLimiterBoundsEveryPattern(t *testing.T) {
	for _, policy := range []Policy{Issues(), Logins(), Restarts(), Reads()} {
		synctest.Test(t, func(t *testing.T) {
			for seed := range uint64(50) {
				random := rand.New(rand.NewPCG(seed, 0))
				pattern := make([]time.Duration, 1+random.IntN(8))
				for i := range pattern {
					pattern[i] = policy.Quiet * time.Duration(random.IntN(2)*random.IntN(5)) / 2
				}
				l, began := &Limiter{Policy: policy}, time.Now()
				const n = 300
				for i := range n {
					gaps(t, l, 1, pattern[i%len(pattern)])
				}
				if most := policy.Burst + 10 + 2*int(time.Since(began)/policy.Quiet); n > most {
					t.Errorf("%+v, pauses %v: %d actions in %s, want at most %d", policy, pattern, n, time.Since(began), most)
				}
			}
		})
	}
}

func TestGroupSeparatesAndDropsKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewGroup[string](Issues())
		for range 4 {
			g.Record("a")
		}
		if a, b := g.Delay("a"), g.Delay("b"); a != time.Second || b != 0 {
			t.Errorf("delays are %s and %s, want 1s and 0s", a, b)
		}
		time.Sleep(time.Hour)
		if g.Record("b"); len(g.limiters) != 1 {
			t.Errorf("%d limiters are kept, want 1", len(g.limiters))
		}
	})
}

func TestSeconds(t *testing.T) {
	if Seconds(-1) != 0 || Seconds(90) != 90*time.Second || Seconds(int64(math.MaxInt64))*10 <= 0 {
		t.Error("a TTL is converted wrongly")
	}
}

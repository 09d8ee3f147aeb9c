package httpapi

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// After any steps, a deadline and its children say what those of context.WithDeadline say.
func TestDeadlineIsLikeTheStandardOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(1, 2))
		for round := range 500 {
			parent, leave := context.WithCancel(t.Context())
			lazy := &deadline{parent: parent, at: time.Now().Add(2 * time.Second)}
			standard, end := context.WithDeadline(parent, lazy.at)
			var got, want context.Context = lazy, standard
			child := func(of context.Context) context.Context {
				ctx, cancel := context.WithCancel(of)
				t.Cleanup(cancel)
				return ctx
			}
			second := func() { <-time.After(time.Second) }
			steps := []func(){second, second, leave, func() { lazy.release(); end() }, func() { <-got.Done() }, func() { got, want = child(got), child(want) }}
			for range 4 {
				step := random.IntN(len(steps))
				steps[step]()
				synctest.Wait()
				if at, _ := got.Deadline(); got.Err() != want.Err() || context.Cause(got) != context.Cause(want) || !at.Equal(lazy.at) {
					t.Fatalf("round %d, step %d: %v (%v) at %v, want %v", round, step, got.Err(), context.Cause(got), at, want.Err())
				}
			}
			end()
			leave()
		}
	})
}

func TestBuffersAreWiped(t *testing.T) {
	var pool buffers
	buf := pool.get()
	*buf = append(*buf, "secret"...)
	memory := *buf
	pool.put(buf)
	if string(memory) != "\x00\x00\x00\x00\x00\x00" || len(*pool.get()) != 0 {
		t.Errorf("a buffer keeps %q", memory)
	}
}

func TestRequestIDIsAUUID(t *testing.T) {
	id, err := uuid.Parse(requestID())
	if err != nil || id[6]>>4 != 4 || id[8]>>6 != 0b10 || id.String() == requestID() {
		t.Errorf("%v, %v", id, err)
	}
}

func TestDeadlineReportsTheRequestLimit(t *testing.T) {
	if limit, _ := timing.RequestLimit(&deadline{parent: t.Context(), limit: time.Minute}); limit != time.Minute {
		t.Errorf("the limit is %v", limit)
	}
}

package poll

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitHasADeadlineAndKeepsTheCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		err := Wait(t.Context(), func(ctx context.Context) error {
			if time.Since(start) < time.Minute {
				return io.EOF
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, io.EOF) || time.Since(start) != Timeout {
			t.Errorf("after %v: %v", time.Since(start), err)
		}
	})
}

func TestUntilReturnsSoonAfterTheCondition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		Until(t, "a second", func() bool { return time.Since(start) >= time.Second })
		if took := time.Since(start); took < time.Second || took > 1100*time.Millisecond {
			t.Errorf("it returned after %v", took)
		}
	})
}

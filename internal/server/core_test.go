package server

import (
	"context"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A server that has started cannot dump core, and cannot raise the limit again.
func TestLessonNoCoreDumps(t *testing.T) {
	quiet(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var out syncBuffer
	done := make(chan error, 1)
	go func() {
		done <- run(ctx, []string{"-dev", "-dev-listen-address=127.0.0.1:0", "-dev-no-store-token"}, &out, &out)
	}()
	poll.Until(t, "the server to start", func() bool { return strings.Contains(out.String(), "Root Token") })
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_CORE, &limit); err != nil || limit.Cur != 0 || limit.Max != 0 {
		t.Errorf("the limit of core dumps is %d bytes, at most %d: %v", limit.Cur, limit.Max, err)
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

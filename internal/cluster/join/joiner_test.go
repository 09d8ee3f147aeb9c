package join

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestAutoJoinFailureIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	j := New(nil, nil, Config{Logger: hclog.New(&hclog.LoggerOptions{Output: &log})})
	failure := errors.New("pods is forbidden")
	targets := []Target{{Resolve: func(context.Context) ([]Target, error) { return nil, failure }}}

	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	j.resolveAutoJoin(stopped, targets)
	if log.Len() > 0 {
		t.Fatalf("a canceled attempt logged %q", log.String())
	}

	j.resolveAutoJoin(t.Context(), targets)
	j.resolveAutoJoin(t.Context(), targets)
	if n := strings.Count(log.String(), failure.Error()); n != 1 {
		t.Errorf("the failure was logged %d times, want once", n)
	}
}

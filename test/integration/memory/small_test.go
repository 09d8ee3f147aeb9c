//go:build faults

package memory_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/stage"
)

// TestSmallMachine has three servers and the operator share one core and 512 MiB, and does with them what the production
// guide does. Kubernetes runs beside them: it needs more itself.
func TestSmallMachine(t *testing.T) {
	group := capped(t)
	s, err := stage.StartWith(t.Context(), filepath.Join(t.TempDir(), "stage"), os.Stderr, stage.Options{Servers: 3, Wrap: func(command []string) []string {
		return within(group, append([]string{"taskset", "--cpu-list", "0"}, command...))
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	const namespaces, each = 5, 20
	for n := range namespaces {
		namespace := fmt.Sprint("tenant-", n)
		if err := s.Tenant(t.Context(), namespace); err != nil {
			t.Fatal(err)
		}
		for i := range each {
			put(t, s, namespace, i, "first")
			if err := s.VaultSecret(t.Context(), namespace, fmt.Sprint("app-", i)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := s.StartOperator(); err != nil {
		t.Fatal(err)
	}
	allValid(t, s, namespaces*each)

	watch, err := s.WatchSecrets(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Stop()
	for _, value := range []string{"changed", "after a failover"} {
		put(t, s, "tenant-0", 0, value)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		if err := watch.Await(ctx, "tenant-0", "app-0", "password", value); err != nil {
			t.Errorf("%s: %v", value, err)
		}
		cancel()
		if err := s.Write(t.Context(), "sys/step-down", nil); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Servers.Leader(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for i, n := range s.Servers.Nodes {
		if !n.Running() {
			t.Errorf("server %d has ended:\n%s", i, n.Tail())
			continue
		}
		t.Logf("server %d took %d MiB at the most", i, highest(t, n)>>20)
	}
}

func put(t *testing.T, s *stage.Stage, namespace string, i int, password string) {
	t.Helper()
	if err := s.Put(t.Context(), fmt.Sprintf("%s/app-%d", namespace, i), map[string]any{"username": "app", "password": password}); err != nil {
		t.Fatal(err)
	}
}

// allValid waits until so many VaultSecrets say that all is well.
func allValid(t *testing.T, s *stage.Stage, want int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := poll.Wait(ctx, func(ctx context.Context) error {
		counts, err := s.Statuses(ctx)
		if err == nil && counts["Valid"] != want {
			err = fmt.Errorf("statuses are %v", counts)
		}
		return err
	}); err != nil {
		t.Fatalf("%v\n%s", err, s.Operator.Tail())
	}
}

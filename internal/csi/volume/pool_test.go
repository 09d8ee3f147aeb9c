package volume

import (
	"context"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/config"
)

// Once maxConcurrentFills volumes are reading from a server, the next volume for that server waits. Volumes for other servers do not wait.
func TestTurn(t *testing.T) {
	pool := new(Pool)
	join := func(address string) *Spec {
		s := &Spec{Server: config.Server{Address: address}}
		if err := pool.Join(s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	var done func()
	for range maxConcurrentFills {
		var err error
		if done, err = join("http://a").AcquireSlot(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := join("http://a").AcquireSlot(canceled); err == nil {
		t.Errorf("more than %d volumes are filled at once", maxConcurrentFills)
	}
	if _, err := join("http://b").AcquireSlot(t.Context()); err != nil {
		t.Errorf("another server: %v", err)
	}
	done()
	if _, err := join("http://a").AcquireSlot(t.Context()); err != nil {
		t.Errorf("the next one: %v", err)
	}
}

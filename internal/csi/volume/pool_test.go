package volume

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/remote"
)

// Once maxConcurrentFills volumes are reading from a server, the next volume for that server waits. Volumes for other servers or namespaces do not wait.
func TestTurn(t *testing.T) {
	pool := new(Pool)
	join := func(address string) *Spec {
		s := &Spec{Server: config.Server{Address: address}}
		if err := pool.Join(s, "shop"); err != nil {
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
	other := &Spec{Server: config.Server{Address: "http://a"}}
	if err := pool.Join(other, "other"); err != nil || len(other.slots) > 0 {
		t.Errorf("another namespace waits behind %d volumes: %v", len(other.slots), err)
	}
	done()
	if _, err := join("http://a").AcquireSlot(t.Context()); err != nil {
		t.Errorf("the next one: %v", err)
	}
}

func TestResponsesOfAClassServerAreBounded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, maxForeignBody+1))
	}))
	defer server.Close()

	spec, _, err := ParseClass(map[string]string{"vaultAddress": server.URL, "roleName": "app", "secretPath": "p"}, Spec{})
	if err := errors.Join(err, new(Pool).Join(&spec, "shop")); err != nil {
		t.Fatal(err)
	}
	client, err := remote.New(spec.Server, "templating")
	if err != nil {
		t.Fatal(err)
	}

	if _, err := client.Logical().ReadWithContext(t.Context(), "p"); !errors.As(err, new(*http.MaxBytesError)) {
		t.Errorf("got %v", err)
	}
}

package vaultclient_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/operator/condition"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// After an event, a standby of Vault Enterprise that lacks the write answers 412 for a while. The read names the event's
// state, and waits for it: it never takes the old value, nor the secret for gone.
func TestAStandbyThatIsBehind(t *testing.T) {
	var behind atomic.Int32
	var named atomic.Value
	handler := http.NewServeMux()
	handler.HandleFunc("/v1/auth/kubernetes/login", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"auth":{"client_token":"t","accessor":"a","lease_duration":3600}}`))
	})
	handler.HandleFunc("/v1/sys/events/", func(w http.ResponseWriter, r *http.Request) {
		conn, err := websocket.Accept(w, r, nil)
		if err != nil {
			return
		}
		defer conn.CloseNow() //nolint:errcheck // nothing to be done
		event := `{"data":{"event_type":"kv-v2/data-write","event":{"metadata":{"path":"secret/data/app","vault_index":"djE6NDI="}},"plugin_info":{"mount_path":"secret/"}}}`
		_ = conn.Write(r.Context(), websocket.MessageText, []byte(event))
		_, _, _ = conn.Read(r.Context())
	})
	handler.HandleFunc("/v1/secret/data/app", func(w http.ResponseWriter, r *http.Request) {
		named.Store(r.Header.Get("X-Vault-Index"))
		if behind.Add(-1) >= 0 {
			http.Error(w, `{"errors":["required index state not present"]}`, http.StatusPreconditionFailed)
			return
		}
		_, _ = w.Write([]byte(`{"data":{"data":{"v":"new"}}}`))
	})
	handler.HandleFunc("/v1/sys/seal-status", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"initialized":true}`))
	})
	server := httptest.NewServer(handler)
	defer server.Close()
	as := login("default")
	as.Address = server.URL
	pool := vaultclient.NewPool(token, vaultclient.Redirect(nil))
	ctx, cancel := context.WithCancel(t.Context())
	told, ended := make(chan struct{}, 1), make(chan struct{})
	go func() {
		defer close(ended)
		_ = pool.Subscribe(ctx, as, "", func(bool) {}, func(vaultclient.Event) { told <- struct{}{} })
	}()
	defer func() { cancel(); <-ended }()
	select {
	case <-told:
	case <-time.After(10 * time.Second):
		t.Fatal("no event")
	}
	behind.Store(2)
	if err := read(pool, as, "secret/data/app"); err != nil || named.Load() != "djE6NDI=" {
		t.Errorf("after the event: %v, asked for the state %v", err, named.Load())
	}
	behind.Store(1000)
	err := read(pool, as, "secret/data/app")
	if refused := new(vaultclient.Refused); !condition.Is(err, v1beta1.ReasonServerUnreachable) || errors.As(err, &refused) {
		t.Errorf("a standby that stays behind: %v", err)
	}
}

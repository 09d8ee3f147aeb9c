package eventstream_test

import (
	"errors"
	"net/http"
	"testing"

	"github.com/coder/websocket"

	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
	"github.com/strongroom/strongroom/internal/client/eventstream"
)

func TestSubscriptionsLeaveASealedPod(t *testing.T) {
	accept := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if conn, err := websocket.Accept(w, r, nil); err == nil {
			_ = conn.CloseNow()
		}
	})
	reconnecttest.Run(t, 1, accept, func(t *testing.T, service *reconnecttest.Service) {
		client := &http.Client{Transport: eventstream.HTTP1(service.Client().Transport.(*http.Transport))}
		if _, err := eventstream.Open(t.Context(), client, service.URL, nil); !errors.As(err, new(*eventstream.Away)) {
			t.Fatalf("the sealed pod: %v", err)
		}
		stream, err := eventstream.Open(t.Context(), client, service.URL, nil)
		if err != nil {
			t.Fatal(err)
		}
		stream.Close()
	})
}

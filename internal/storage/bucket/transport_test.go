package bucket

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"time"
)

// Any other timer that fires would order the stall timer after the request, and hide a race between them from the detector.
// So this test has no server, and its dial never completes.
func TestStallTimerDoesNotRaceWithTheRequest(t *testing.T) {
	dial := func(context.Context, string, string) (net.Conn, error) {
		<-t.Context().Done()
		return nil, net.ErrClosed
	}
	stalling := &transport{timeout: 10 * time.Millisecond, base: &http.Transport{DialContext: dial}}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:1/key", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := stalling.RoundTrip(req); !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v, want %v", err, ErrUnavailable)
	}
}

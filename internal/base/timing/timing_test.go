package timing

import (
	"testing"
	"time"
)

func TestBackoff(t *testing.T) {
	for n, want := range map[int]time.Duration{-1: 3, 0: 3, 1: 6, 3: 24, 4: 25, 62: 25, 1000: 25} {
		if got := Backoff(n, 3, 25); got != want {
			t.Errorf("after %d doublings: got %d, want %d", n, got, want)
		}
	}
}

func TestNextBackoff(t *testing.T) {
	for previous, want := range map[time.Duration]time.Duration{0: 3, 3: 6, 12: 24, 13: 25, NoLimit: 25} {
		if got := NextBackoff(previous, 3, 25); got != want {
			t.Errorf("after %d: got %d, want %d", previous, got, want)
		}
	}
}

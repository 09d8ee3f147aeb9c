package ceremony

import (
	"strings"
	"testing"
)

func TestAnonymousAttemptsAreBoundedAndFair(t *testing.T) {
	var s anonymousAttempts
	s.add(&rootAttempt{nonce: "mine", source: "owner"})

	key := strings.Repeat("k", 64<<10)
	for range 500 {
		s.add(&rootAttempt{source: "stranger", pgpKey: key})
	}

	if len(s.attempts)*len(key) > maxAnonymousBytes {
		t.Errorf("%d attempts are kept", len(s.attempts))
	}
	if s.find("mine") == nil {
		t.Error("another source evicted the owner's attempt")
	}
}

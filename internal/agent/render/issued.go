package render

import (
	"crypto/subtle"
	"time"
)

// issued is a value that a write request created, such as a certificate or a secret ID. The value has no lease, and survives a
// reload.
type issued struct {
	value any
	token string // the token that created it; empty if the value does not depend on the login
	due   time.Time
}

// Inherit takes over the values that the previous store issued before a reload. It must be called before the first template is
// parsed.
func (s *Store) Inherit(previous *Store) {
	previous.mu.Lock()
	defer previous.mu.Unlock()
	s.issued = map[string]issued{}
	for key, src := range previous.sources {
		if src.issued.value != nil {
			s.issued[key] = src.issued
		} else if unclaimed, ok := previous.issued[key]; ok { // two reloads came so close together that the previous store never used this value
			s.issued[key] = unclaimed
		}
	}
}

// takeInherited removes and returns the value from before a reload. It reports false if the value is due for replacement
// or belongs to a different token.
func (s *sourceSet) takeInherited(src *source, token string) (issued, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	inherited, ok := s.issued[src.key()]
	delete(s.issued, src.key())
	return inherited, ok && subtle.ConstantTimeCompare([]byte(inherited.token), []byte(token)) == 1 && time.Now().Before(inherited.due)
}

func (s *sourceSet) publishIssued(src *source, created issued) {
	s.mu.Lock()
	src.issued = created
	s.mu.Unlock()
	s.publish(src, created.value, "")
}

package render

import (
	"crypto/subtle"
	"time"
)

// issued is a value without a lease that a write has created, such as a certificate or a secret ID. A reload keeps it.
type issued struct {
	value any
	token string // that created it; empty if the value does not depend on the login
	due   time.Time
}

// Inherit takes over what the store before a reload has issued. It must be called before the first template is parsed.
func (s *Store) Inherit(before *Store) {
	before.mu.Lock()
	defer before.mu.Unlock()
	s.issued = map[string]issued{}
	for key, from := range before.sources {
		if from.issued.value != nil {
			s.issued[key] = from.issued
		} else if unclaimed, ok := before.issued[key]; ok { // two reloads in quick succession
			s.issued[key] = unclaimed
		}
	}
}

// inherit returns the value from before a reload, once, if it is not due yet.
func (s *sourceSet) inherit(from *source, token string) (issued, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before, ok := s.issued[from.key()]
	delete(s.issued, from.key())
	return before, ok && subtle.ConstantTimeCompare([]byte(before.token), []byte(token)) == 1 && time.Now().Before(before.due)
}

func (s *sourceSet) publishIssued(from *source, created issued) {
	s.mu.Lock()
	from.issued = created
	s.mu.Unlock()
	s.publish(from, created.value, "")
}

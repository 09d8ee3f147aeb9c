package render

import (
	"crypto/subtle"
	"time"
)

// issuedValue is a value that a write request created, such as a certificate or a secret ID. The agent does not renew it, and keeps
// it across a configuration reload.
type issuedValue struct {
	value any
	token string // the token that created the value; empty if the value stays usable after a new login
	due   time.Time
}

// Inherit copies issued values, such as certificates, from the previous store after a reload. Inherit must be called before the
// first template is parsed.
func (s *Store) Inherit(previous *Store) {
	previous.mu.Lock()
	defer previous.mu.Unlock()

	s.issued = map[string]issuedValue{}
	for key, src := range previous.sources {
		if src.issued.value != nil {
			s.issued[key] = src.issued
		} else if unclaimed, ok := previous.issued[key]; ok { // inherited in an earlier reload, and not used yet
			s.issued[key] = unclaimed
		}
	}
}

// takeInherited returns the value that was issued for src before a reload, and removes it from s.issued. It reports false if the
// value is due for replacement or belongs to a different token.
func (s *Store) takeInherited(src *source, token string) (issuedValue, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	inherited, ok := s.issued[src.key()]
	if !ok {
		return issuedValue{}, false
	}
	delete(s.issued, src.key())

	sameToken := subtle.ConstantTimeCompare([]byte(inherited.token), []byte(token)) == 1
	fitsToken := inherited.token == "" || sameToken
	return inherited, fitsToken && time.Now().Before(inherited.due)
}

func (s *Store) publishIssued(src *source, created issuedValue) {
	s.mu.Lock()
	src.issued = created
	s.mu.Unlock()
	s.publish(src, created.value, "")
}

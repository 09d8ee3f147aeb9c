package render

import "maps"

// snapshot makes the latest values visible to templates, until the next snapshot. It returns the readers of the values that changed.
func (s *Store) snapshot() map[*reader]bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	changed := map[*reader]bool{}
	for _, src := range s.sources {
		if src.changed {
			src.visible = src.value
			src.changed = false
			maps.Copy(changed, src.readers)
		}
	}
	return changed
}

// hasPendingReads reports whether a read is in flight, or has returned a value that is newer than the snapshot.
func (s *Store) hasPendingReads() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, src := range s.sources {
		if src.fetching || src.changed {
			return true
		}
	}
	return false
}

// release unsubscribes r from the sources whose keys are not in "used". If the template did not run to completion, it may
// still need those sources, and dropping one could cause a new secret to be issued. So if complete is false, release drops only
// failing sources that have no lease.
func (s *Store) release(r *reader, used map[string]bool, complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for key, src := range s.sources {
		if used[key] {
			continue
		}
		failingWithoutLease := src.lastErr != nil && src.lease.ID == ""
		if complete || failingWithoutLease {
			delete(src.readers, r)
		}
	}
}

// stopUnused stops reading and renewing sources that no template uses. It does not revoke their leases, because a process may
// still be using the secrets.
func (s *Store) stopUnused() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for key, src := range s.sources {
		if len(src.readers) == 0 {
			src.stop()
			delete(s.sources, key)
			if src.lease.ID != "" {
				s.diskCache.Delete(recordName(src))
			}
		}
	}
}

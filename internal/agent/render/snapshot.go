package render

import "maps"

// snapshot freezes the values that templates see until the next call. It returns the readers of the values that have changed.
func (s *sourceSet) snapshot() map[*reader]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := map[*reader]bool{}
	for _, src := range s.sources {
		if src.changed {
			src.visible, src.changed = src.value, false
			maps.Copy(changed, src.readers)
		}
	}
	return changed
}

// unsettled reports whether a read is in flight, or has returned a value that is newer than the snapshot.
func (s *sourceSet) unsettled() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, src := range s.sources {
		if src.fetching || src.changed {
			return true
		}
	}
	return false
}

// release unsubscribes r from the sources that it has not used. After an incomplete execution, it unsubscribes only from
// failing sources that have no lease. The template may still need the other sources, and dropping one of them would cause its
// secret to be issued again.
func (s *sourceSet) release(r *reader, used map[string]bool, complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, src := range s.sources {
		if !used[key] && (complete || src.lastErr != nil && src.leaseID == "") {
			delete(src.readers, r)
		}
	}
}

// stopUnused stops reading and renewing sources that no template uses. Their leases are left to expire, because a process may
// still be using them.
func (s *Store) stopUnused() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, src := range s.sources {
		if len(src.readers) == 0 {
			src.stop()
			delete(s.sources, key)
			if src.leaseID != "" {
				s.diskCache.Delete(recordName(src))
			}
		}
	}
}

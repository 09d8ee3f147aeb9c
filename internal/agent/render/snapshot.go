package render

import (
	"maps"
	"slices"

	"github.com/hashicorp/consul-template/dependency"
	"github.com/hashicorp/vault/api"
)

// snapshot fixes the values that templates see until the next call, and returns the readers of those that have changed.
func (s *sourceSet) snapshot() map[*reader]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := map[*reader]bool{}
	for _, from := range s.sources {
		if from.changed {
			from.visible, from.changed = from.value, false
			maps.Copy(changed, from.readers)
		}
	}
	return changed
}

// unsettled reports whether a read is in flight, or has brought a value that is newer than the snapshot.
func (s *sourceSet) unsettled() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, from := range s.sources {
		if from.fetching || from.changed {
			return true
		}
	}
	return false
}

// release unsubscribes r from the sources that it has not used. After an incomplete execution it only leaves those that
// fail: the template may still need the others, and giving one up would issue its secret again.
func (s *sourceSet) release(r *reader, used map[string]bool, complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, from := range s.sources {
		if !used[key] && (complete || from.fault != nil && from.lease == "") {
			delete(from.readers, r)
		}
	}
}

// stopUnused stops reading and renewing what no template uses. A lease is left to expire: a process may still be using it.
func (s *Store) stopUnused() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, from := range s.sources {
		if len(from.readers) == 0 {
			from.stop()
			delete(s.sources, key)
			if from.lease != "" {
				s.kept.Drop(record(from))
			}
		}
	}
}

// templateValue converts a response to Consul Template's type, whose field names appear in toJSON. It copies the data,
// because functions such as mergeMap and sprig_set change their arguments.
func templateValue(value any) any {
	switch value := value.(type) {
	case []string:
		return slices.Clone(value)
	case *api.Secret:
		secret := &dependency.Secret{
			RequestID: value.RequestID, LeaseID: value.LeaseID, LeaseDuration: value.LeaseDuration, Renewable: value.Renewable, Warnings: value.Warnings,
		}
		secret.Data, _ = deepCopy(value.Data).(map[string]any)
		if a := value.Auth; a != nil {
			secret.Auth = &dependency.SecretAuth{
				ClientToken: a.ClientToken, Accessor: a.Accessor, Policies: a.Policies, Metadata: a.Metadata, LeaseDuration: a.LeaseDuration, Renewable: a.Renewable,
			}
		}
		if w := value.WrapInfo; w != nil {
			secret.WrapInfo = &dependency.SecretWrapInfo{Token: w.Token, TTL: w.TTL, CreationTime: w.CreationTime, WrappedAccessor: w.WrappedAccessor}
		}
		return secret
	}
	return value
}

// deepCopy copies decoded JSON.
func deepCopy(value any) any {
	switch value := value.(type) {
	case map[string]any:
		copied := maps.Clone(value)
		for key, item := range copied {
			copied[key] = deepCopy(item)
		}
		return copied
	case []any:
		copied := slices.Clone(value)
		for i, item := range copied {
			copied[i] = deepCopy(item)
		}
		return copied
	}
	return value
}

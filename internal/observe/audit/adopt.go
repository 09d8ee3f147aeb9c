package audit

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/storage"
)

// updateState applies edit to the state in tx. It bypasses the Journal's cache, because tx may belong to an import's staging store.
func (j *Journal) updateState(ctx context.Context, tx *storage.Tx, edit func(s *State) error) error {
	if err := initialize(ctx, tx, j.key); err != nil { // an in-place import runs before any active node has initialized the state
		return err
	}

	var s State
	if _, err := storage.GetJSON(ctx, tx, j.key, &s); err != nil {
		return err
	}
	if err := edit(&s); err != nil {
		return err
	}
	return storage.PutJSON(tx, j.key, s)
}

// AdoptDevice enables a device that another server used on this machine. device.ID must be set. Unlike Enable, it accepts every type,
// because no API client chose it. Files must still be in Options.Folders. It returns an *Invalid if this node cannot use the device.
func (j *Journal) AdoptDevice(ctx context.Context, tx *storage.Tx, device Spec) (err error) {
	device.Path, err = CleanPath(device.Path)
	if err != nil {
		return invalidf("%v", err)
	}
	device.Options = LowercaseKeywords(device.Options)

	return j.updateState(ctx, tx, func(s *State) error {
		if other, taken := overlap(s.Devices, device.Path); taken {
			return invalidf("another audit device is enabled at %s", other)
		}
		if err := j.log.try(device); err != nil {
			return &Invalid{err.Error()}
		}

		s.Devices = append(s.Devices, device)
		return nil
	})
}

// Declares reports whether the configuration declares a device at path, which takes precedence over a stored one.
func (j *Journal) Declares(path string) bool {
	_, taken := overlap(j.log.specs(), path)
	return taken
}

// AdoptHeader imports the setting for an audited request header, and reports whether the header is hashed. A header that is already
// hashed stays hashed, and a token is always hashed.
func (j *Journal) AdoptHeader(ctx context.Context, tx *storage.Tx, name string, h Header) (hashed bool, err error) {
	name = HeaderName(name)
	h.HMAC = h.HMAC || slices.Contains(notHeaders(), name)
	if err := checkHeader(name, &h); err != nil {
		return false, err
	}

	err = j.updateState(ctx, tx, func(s *State) error {
		if s.Headers == nil {
			s.Headers = map[string]Header{}
		}
		h.HMAC = h.HMAC || s.Headers[name].HMAC
		s.Headers[name] = h
		if len(s.Headers) > maxHeaders {
			return invalidf("at most %d headers can be recorded", maxHeaders)
		}
		return nil
	})
	return h.HMAC, err
}

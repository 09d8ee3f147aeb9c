package mfa

import (
	"encoding/base32"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// CheckSupported returns an error if codes cannot be verified with these settings. It is more lenient than Validate, because imported
// methods may have settings that other servers allow.
func (m *TOTPConfig) CheckSupported() error {
	_, known := algorithms[m.Algorithm]
	if !known || m.Period < 1 || m.Digits != 6 && m.Digits != 8 || m.Skew != 0 && m.Skew != 1 ||
		m.KeySize < 1 || m.KeySize > 1024 || m.QRSize < 0 || m.QRSize > 4096 || m.MaxAttempts < 1 {
		return engine.Invalidf("its TOTP settings are not supported")
	}
	return nil
}

// ImportSecret stores an entity's imported base32 secret for the TOTP method m. settings is the method's configuration at the time the
// secret was generated.
func ImportSecret(tx *storage.Tx, m Method, entity, encodedKey string, settings *TOTPConfig) error {
	if err := settings.CheckSupported(); err != nil {
		return err
	}

	if key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(strings.TrimRight(encodedKey, "=")); err != nil || len(key) == 0 {
		return engine.Invalidf("the entity's TOTP secret is missing or malformed")
	}

	s := &secret{Key: encodedKey, Algorithm: settings.Algorithm, Digits: settings.Digits, Period: settings.Period, Skew: settings.Skew}
	return (&factor{method: m, owner: entity, secret: s}).save(tx)
}

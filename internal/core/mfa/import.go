package mfa

import (
	"encoding/base32"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// CheckSupported returns an error if codes cannot be verified with these settings. It is more lenient than Validate, because imported
// methods may have settings that other servers allow.
func (m *TOTPConfig) CheckSupported() error {
	_, knownAlgorithm := algorithms[m.Algorithm]
	validDigits := m.Digits == 6 || m.Digits == 8
	validSkew := m.Skew == 0 || m.Skew == 1
	validKeySize := m.KeySize >= 1 && m.KeySize <= 1024
	validQRSize := m.QRSize >= 0 && m.QRSize <= 4096
	if !knownAlgorithm || m.Period < 1 || !validDigits || !validSkew || !validKeySize || !validQRSize || m.MaxAttempts < 1 {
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

	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(strings.TrimRight(encodedKey, "="))
	if err != nil || len(key) == 0 {
		return engine.Invalidf("the entity's TOTP secret is missing or malformed")
	}

	f := &factor{method: m, owner: entity, secret: settings.secretRecord(encodedKey)}
	return f.save(tx)
}

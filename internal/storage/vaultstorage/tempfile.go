package vaultstorage

import "strings"

// The file backend writes a record to a temporary file, whose name ends in a random number or ".temp", and then renames it.
// A crash can leave that file behind, and 'operator migrate' copies it to other backends. A real record can have such a suffix too,
// but a temporary file decrypts only under the path without the suffix.

// maxTempDigits is the maximum length of the random suffix.
const maxTempDigits = 10

func (s *recordFile) hideTempFiles(ring keyring) error {
	hidden := map[int]bool{}
	for r, err := range s.recordsFrom("") {
		if err != nil {
			return err
		}
		if ring.isTempFile(r) {
			hidden[r.number] = true
		}
	}
	s.hidden = hidden
	return nil
}

func (k keyring) isTempFile(r record) bool {
	decrypts := func(key string) bool {
		plain, err := k.decrypt(key, r.value)
		clear(plain)
		return err == nil
	}

	targets := tempTargets(r.key)
	if len(targets) == 0 || decrypts(r.key) {
		return false
	}

	for _, key := range targets {
		switch key {
		case sealPath, storedKeysPath, keyringPath, recoveryConfigPath, recoveryKeyPath, clusterNamePath:
			return true // the keyring does not encrypt these records
		}
		if decrypts(key) {
			return true
		}
	}
	return false
}

// tempTargets returns the keys for which key could be a temporary file.
func tempTargets(key string) (targets []string) {
	if target, ok := strings.CutSuffix(key, ".temp"); ok {
		return []string{target}
	}

	for end := len(key) - 1; end > 0 && len(targets) < maxTempDigits; end-- {
		if isDigit := '0' <= key[end] && key[end] <= '9'; !isDigit {
			break
		}
		targets = append(targets, key[:end])
	}
	return targets
}

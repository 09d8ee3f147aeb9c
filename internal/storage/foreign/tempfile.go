package foreign

import "strings"

// The file backend writes a record to a temporary file and then renames it. The temporary name has a random number or ".temp"
// appended. A crash leaves that file behind, and 'operator migrate' copies it to other backends. A real record could have the same
// kind of name. But a temporary file's value decrypts only under the record's real path, without the suffix.

// maxTempDigits is the maximum length of the random suffix.
const maxTempDigits = 10

// hideTempFiles hides the records that are leftover temporary files.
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
		case sealPath, storedKeysPath, keyringPath, recoveryConfigPath, recoveryKeyPath, clusterNamePath: // not encrypted with the keyring
			return true
		}
		if decrypts(key) {
			return true
		}
	}
	return false
}

// tempTargets returns the keys of the records whose temporary file could have the name key.
func tempTargets(key string) (targets []string) {
	if target, ok := strings.CutSuffix(key, ".temp"); ok {
		return []string{target}
	}
	for end := len(key) - 1; end > 0 && len(targets) < maxTempDigits && '0' <= key[end] && key[end] <= '9'; end-- {
		targets = append(targets, key[:end])
	}
	return targets
}

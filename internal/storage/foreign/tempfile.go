package foreign

import "strings"

// The file backend writes a record to a temporary file and then renames it. The temporary name has a random number or ".temp"
// appended. A crash can leave the temporary file behind, and 'operator migrate' then copies that file to other backends. A real
// record's name could end in such a suffix too. Decryption tells them apart: a temporary file's value decrypts only under the
// path without the suffix.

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
		case sealPath, storedKeysPath, keyringPath, recoveryConfigPath, recoveryKeyPath, clusterNamePath: // the keyring does not encrypt these records
			return true
		}
		if decrypts(key) {
			return true
		}
	}
	return false
}

// tempTargets treats key as the name of a temporary file, and returns each record key that the file could belong to.
func tempTargets(key string) (targets []string) {
	if target, ok := strings.CutSuffix(key, ".temp"); ok {
		return []string{target}
	}
	for end := len(key) - 1; end > 0 && len(targets) < maxTempDigits && '0' <= key[end] && key[end] <= '9'; end-- {
		targets = append(targets, key[:end])
	}
	return targets
}

package server

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime/pprof"
)

// dumpProfiles writes Go's profiles for -pprof-dump-dir, under Vault's names. They hold stacks and counts, not the contents of memory.
func dumpProfiles(dir string) error {
	if dir == "" {
		return nil
	}

	dir = filepath.Join(dir, "vault-pprof")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	for _, name := range []string{"allocs", "goroutine", "heap", "threadcreate"} {
		var profile bytes.Buffer
		if err := pprof.Lookup(name).WriteTo(&profile, 0); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), profile.Bytes(), 0o600); err != nil {
			return err
		}
	}
	return nil
}

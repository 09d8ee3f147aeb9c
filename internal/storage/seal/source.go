package seal

import (
	"fmt"
	"hash/maphash"
	"io"
	"os"
)

// maxHashedBytes covers any credential. Beyond it, as in a plugin's binary, only a change of size is noticed.
const maxHashedBytes = 1 << 20

// Source is what the next start creates a seal from. The running seal may have cached older content of its files.
type Source struct {
	Files []string
	Pipes []string // cannot be read again
	Open  func() (Auto, error)

	seed maphash.Seed
	hash uint64
}

// NewSource records the content of the files at paths. Call it before the seal reads them.
func NewSource(paths []string, open func() (Auto, error)) *Source {
	s := &Source{Open: open, seed: maphash.MakeSeed()}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && isStream(info) {
			s.Pipes = append(s.Pipes, path)
		} else {
			s.Files = append(s.Files, path)
		}
	}

	s.hash, _ = s.hashFiles()
	return s
}

func isStream(info os.FileInfo) bool { return !info.Mode().IsRegular() && !info.IsDir() }

// NeedsRetest reports whether a file has changed or is unreadable, so that Open may return a seal that behaves differently.
// It is false for a nil Source, and for one with pipes, on which Open would block.
func (s *Source) NeedsRetest() bool {
	if s == nil || len(s.Pipes) > 0 {
		return false
	}

	hash, err := s.hashFiles()
	return err != nil || hash != s.hash
}

// HasChanged is like NeedsRetest, but false while a file is unreadable.
func (s *Source) HasChanged() bool {
	if s == nil || len(s.Pipes) > 0 {
		return false
	}

	hash, err := s.hashFiles()
	return err == nil && hash != s.hash
}

func (s *Source) hashFiles() (uint64, error) {
	var h maphash.Hash
	h.SetSeed(s.seed)

	for _, path := range s.Files {
		if err := hashFile(&h, path); err != nil {
			return 0, err
		}
	}
	return h.Sum64(), nil
}

func hashFile(h io.Writer, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	fmt.Fprintln(h, info.Mode(), info.Size())
	if !info.Mode().IsRegular() {
		return nil
	}

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	_, err = io.Copy(h, io.LimitReader(file, maxHashedBytes))
	return err
}

package settings

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ErrEmpty is returned by Load if all files are empty.
var ErrEmpty = errors.New("is empty (in a directory, only *.hcl and *.json files are read)")

// Load parses the files in paths and passes each to take, in order.
func Load(paths []string, take func(*Block) error) error {
	written := false
	for _, path := range paths {
		files, err := Files(path)
		if err != nil {
			return err
		}
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				return fmt.Errorf("configuration: %w", err)
			}
			written = written || len(bytes.TrimSpace(source)) > 0
			block, err := Parse(file, source)
			if err != nil {
				return err
			}
			if err := take(block); err != nil {
				return err
			}
		}
	}
	if !written {
		return fmt.Errorf("configuration: %s %w", strings.Join(paths, ", "), ErrEmpty)
	}
	return nil
}

// Files returns path itself or, for a directory, the configuration files in it.
func Files(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path) // sorted by name
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	var files []string
	for _, entry := range entries {
		if ext := filepath.Ext(entry.Name()); !entry.IsDir() && (ext == ".hcl" || ext == ".json") {
			files = append(files, filepath.Join(path, entry.Name()))
		}
	}
	return files, nil
}

package settings

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ErrEmpty is returned by Load if all files are empty.
var ErrEmpty = errors.New("is empty (in a directory, only *.hcl and *.json files are read)")

// Load parses AllFiles(paths) and passes each to take, in order.
func Load(paths []string, take func(*Block) error) error {
	files, err := AllFiles(paths)
	if err != nil {
		return err
	}

	hasContent := false
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return fmt.Errorf("configuration: %w", err)
		}
		hasContent = hasContent || len(bytes.TrimSpace(source)) > 0

		block, err := Parse(file, source)
		if err != nil {
			return err
		}
		if err := take(block); err != nil {
			return err
		}
	}

	if !hasContent {
		return fmt.Errorf("configuration: %s %w", strings.Join(paths, ", "), ErrEmpty)
	}
	return nil
}

// AllFiles returns the Files of all paths. A file that they reach twice, even through a link, appears only in its last position,
// so it still overrides the files before it.
func AllFiles(paths []string) (all []string, _ error) {
	var infos []os.FileInfo
	for _, path := range paths {
		files, err := Files(path)
		if err != nil {
			return nil, err
		}

		for _, file := range files {
			info, err := os.Stat(file)
			if err != nil {
				return nil, fmt.Errorf("configuration: %w", err)
			}

			if i := slices.IndexFunc(infos, func(seen os.FileInfo) bool { return os.SameFile(seen, info) }); i >= 0 {
				all, infos = slices.Delete(all, i, i+1), slices.Delete(infos, i, i+1)
			}
			all, infos = append(all, file), append(infos, info)
		}
	}
	return all, nil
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
		ext := filepath.Ext(entry.Name())
		isConfig := ext == ".hcl" || ext == ".json"
		if isConfig && !entry.IsDir() {
			files = append(files, filepath.Join(path, entry.Name()))
		}
	}
	return files, nil
}

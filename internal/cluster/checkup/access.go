package checkup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/doctor"
)

// emergencyFileList is a file in the data directory. It maps the path of each emergency token file to its modification time in Unix
// seconds, so that the node finds the file after the setting is removed.
const emergencyFileList = "emergency-token-files.json"

func (c *Collector) checkAccess() *doctor.NodeAccess {
	access := c.Access

	files, err := c.remainingEmergencyFiles()
	if err != nil {
		access.EmergencyError = err.Error()
	}
	access.EmergencyFiles = slices.Sorted(maps.Keys(files))
	return &access
}

// RecordEmergencyFile records a token file, so that reports name it for as long as it exists.
func (c *Collector) RecordEmergencyFile(path string) error {
	if c.Files.Dir == "" {
		return nil
	}

	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	earlier, err := c.remainingEmergencyFiles()
	if err != nil {
		return err
	}

	files := map[string]int64{path: info.ModTime().Unix()}
	maps.Copy(files, earlier)
	return atomicfile.WriteFunc(filepath.Join(c.Files.Path(), emergencyFileList), 0o600, func(f *os.File) error {
		return json.NewEncoder(f).Encode(files)
	})
}

// remainingEmergencyFiles returns the recorded files that still exist.
// It omits those that have changed, because the doctor advises deleting the files that it names.
func (c *Collector) remainingEmergencyFiles() (map[string]int64, error) {
	if c.Files.Dir == "" {
		return nil, nil
	}

	list := filepath.Join(c.Files.Path(), emergencyFileList)
	content, err := os.ReadFile(list)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var files map[string]int64
	if err := json.Unmarshal(content, &files); err != nil {
		return nil, fmt.Errorf("%s is damaged, so delete it: %w", list, err)
	}

	for path, modified := range files {
		switch info, err := os.Stat(path); {
		case errors.Is(err, fs.ErrNotExist):
			delete(files, path)
		case err != nil:
			return nil, err
		case info.ModTime().Unix() != modified:
			delete(files, path)
		}
	}
	return files, nil
}

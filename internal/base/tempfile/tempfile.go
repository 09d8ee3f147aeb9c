// Package tempfile creates temporary files that not even a crash leaves behind.
package tempfile

import (
	"errors"
	"os"
)

// Unlinked is like os.CreateTemp, but removes the file's name at once. Closing the file frees its space.
func Unlinked(dir, pattern string) (*os.File, error) {
	file, err := os.CreateTemp(dir, pattern) // mode 0600
	if err != nil {
		return nil, err
	}

	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

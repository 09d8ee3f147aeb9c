package restkms

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

const maxFile = 1 << 20

// ReadFile reads a credentials file. Its errors omit a very long path, which may be the credentials themselves.
func ReadFile(path string) ([]byte, error) {
	name := path
	if len(path) > 200 {
		name = "the file"
	}

	content, err := readLimited(path)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	return content, nil
}

func readLimited(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	content, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return nil, err
	}

	switch {
	case len(content) == 0:
		return nil, errors.New("it is empty")
	case len(content) > maxFile:
		return nil, errors.New("it is larger than 1 MiB")
	}
	return content, nil
}

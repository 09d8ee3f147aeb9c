package vaultstorage

import (
	"bytes"
	"compress/gzip"
	"compress/lzw"
	"io"

	"github.com/klauspost/compress/snappy"
)

// decompress reverses Vault's compression, which is marked by a first byte that cannot start JSON.
// Other values can start with the same byte, so a value that fails to decompress is returned unchanged.
func decompress(path string, value []byte) ([]byte, error) {
	if len(value) < 2 {
		return value, nil
	}

	var reader io.Reader
	body := bytes.NewReader(value[1:])
	switch value[0] {
	case 'G':
		gz, err := gzip.NewReader(body)
		if err != nil {
			return value, nil
		}
		reader = gz
	case 'S':
		reader = snappy.NewReader(body)
	case 'L':
		reader = lzw.NewReader(body, lzw.LSB, 8)
	default:
		return value, nil
	}

	plain, err := io.ReadAll(io.LimitReader(reader, maxRecord+1))
	if err != nil {
		return value, nil
	}
	if len(plain) > maxRecord {
		return nil, damagedRecord("the value at %s is larger than %d bytes", path, maxRecord)
	}
	return plain, nil
}

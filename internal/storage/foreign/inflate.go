package foreign

import (
	"bytes"
	"compress/gzip"
	"compress/lzw"
	"io"

	"github.com/klauspost/compress/snappy"
)

// decompress undoes the compression that Vault puts on some records. It marks them by a first byte that no JSON begins with, so a value of any other
// kind may begin with it too: what does not decompress is taken as it is.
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

package source

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"testing"
)

func TestUnpackIsBounded(t *testing.T) {
	discard := func(_ Location, text io.Reader, _ bool) error {
		_, err := io.Copy(io.Discard, text)
		return err
	}

	for layers, remaining := range map[int]int64{1: 1 << 10, maxLayers + 1: maxUnpackedBytes} {
		data := make([]byte, 1<<20)
		for range layers {
			var packed bytes.Buffer
			w := gzip.NewWriter(&packed)
			_, err := w.Write(data)
			if err := errors.Join(err, w.Close()); err != nil {
				t.Fatal(err)
			}
			data = packed.Bytes()
		}

		u := unpacker{visit: discard, remaining: remaining}
		if err := u.unpack(Location{}, bytes.NewReader(data), 0); !errors.Is(err, errTooLarge) {
			t.Errorf("%d layers: %v", layers, err)
		}
	}
}

package source

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
)

// These bound the work for one file, which may be a decompression bomb.
const (
	maxUnpackedBytes = 8 << 30
	maxLayers        = 8
)

var errTooLarge = errors.New("it is too large or too deeply nested to unpack: unpack it yourself, and search the result")

const gzipMagic = "\x1f\x8b\x08"

// Unpack passes text to visit, or what it contains if it is in gzip or tar format. A tar member is named ARCHIVE!MEMBER.
// It passes other compressed formats on as they are, with isCompressed set, because they may have uncompressed parts.
func Unpack(at Location, text io.Reader, visit func(at Location, text io.Reader, isCompressed bool) error) error {
	u := unpacker{visit: visit, remaining: maxUnpackedBytes}
	return u.unpack(at, text, 0)
}

type unpacker struct {
	visit     func(at Location, text io.Reader, isCompressed bool) error
	remaining int64 // bytes, in all layers together
}

func (u *unpacker) unpack(at Location, text io.Reader, layer int) error {
	if layer > maxLayers {
		return errTooLarge
	}
	if layer > 0 {
		text = boundedReader{text, &u.remaining}
	}

	buffered := bufio.NewReader(text)
	start, err := buffered.Peek(512)
	if err != nil && err != io.EOF {
		return cmp.Or(u.visit(at, bytes.NewReader(start), false), err)
	}

	switch {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		content, err := gzip.NewReader(buffered)
		if err != nil {
			return err
		}
		return u.unpack(at, content, layer+1)
	case isTar(start):
		if err := u.unpackTar(at, tar.NewReader(buffered), layer); err != nil {
			return err
		}
		return u.visit(at, buffered, false) // anything may follow the last member
	}
	return u.visit(at, buffered, isCompressed(start))
}

func (u *unpacker) unpackTar(at Location, archive *tar.Reader, layer int) error {
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}

		member := at
		member.File += "!" + header.Name
		if err := u.unpack(member, archive, layer+1); err != nil {
			return err
		}

		attributes := strings.Join(append(slices.Collect(maps.Values(header.PAXRecords)), header.Linkname), " ")
		if attributes != "" {
			if err := u.visit(member, strings.NewReader(attributes), false); err != nil {
				return err
			}
		}
	}
}

func isTar(start []byte) bool {
	const offset = 257
	magic := string(start[min(offset, len(start)):])
	return strings.HasPrefix(magic, "ustar\x0000") || strings.HasPrefix(magic, "ustar  \x00")
}

// isCompressed recognizes zip, xz, zstd, LZ4, 7-Zip, RAR, compress and bzip2.
func isCompressed(start []byte) bool {
	for _, magic := range []string{"PK\x03\x04", "\xfd7zXZ", "\x28\xb5\x2f\xfd", "\x04\x22\x4d\x18", "7z\xbc\xaf", "Rar!\x1a", "\x1f\x9d"} {
		if bytes.HasPrefix(start, []byte(magic)) {
			return true
		}
	}
	return bytes.HasPrefix(start, []byte("BZh")) && bytes.Index(start, []byte("1AY&SY")) == len("BZh9")
}

type boundedReader struct {
	io.Reader
	remaining *int64
}

func (r boundedReader) Read(p []byte) (int, error) {
	if *r.remaining < 0 {
		return 0, errTooLarge
	}

	n, err := r.Reader.Read(p)
	*r.remaining -= int64(n)
	return n, err
}

package vaultstorage

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// SealInfo describes the seal, so that a client can prompt for the right keys.
type SealInfo struct {
	Seal
	Root WrappedValue // the encrypted root key; set only if the seal is an auto seal
}

// newSealInfo expects stored to be the value at storedKeysPath.
func newSealInfo(c Seal, stored []byte) (SealInfo, error) {
	if c.Shamir() {
		return SealInfo{Seal: c}, nil
	}
	if c.Type == seal.Multi {
		return SealInfo{Seal: c}, ErrMultiSeal
	}

	root, err := parseWrapped(c.Type, stored)
	if err != nil {
		return SealInfo{c, root}, err
	}
	if !root.isAutoSealed() {
		return SealInfo{c, root}, errInterruptedMigration
	}
	return SealInfo{c, root}, nil
}

// ReadSeal reads the snapshot in r only as far as its seal configuration. It does not verify the snapshot.
func ReadSeal(r io.Reader) (SealInfo, error) {
	gz, err := gzip.NewReader(r)
	if err != nil {
		return SealInfo{}, damagedSnapshot("%v", err)
	}

	files := tar.NewReader(gz)
	for {
		h, err := files.Next()
		if err != nil {
			return SealInfo{}, damagedSnapshot("state.bin is missing")
		}
		if h.Name == "state.bin" {
			return readSeal(bufio.NewReader(files))
		}
	}
}

func readSeal(state *bufio.Reader) (c SealInfo, err error) {
	if head, _ := state.Peek(len(nativeSnapshotMagic)); string(head) == nativeSnapshotMagic {
		return c, errNativeSnapshot
	}

	var message, stored []byte
	for {
		size, err := binary.ReadUvarint(state)
		if err != nil || size > maxRecord {
			return c, damagedSnapshot("its seal configuration is missing")
		}
		message, err = appendN(state, message[:0], int(size))
		if err != nil {
			return c, damagedSnapshot("it is truncated")
		}
		key, value, err := parseEntry(message)
		if err != nil {
			return c, err
		}

		switch key {
		case storedKeysPath: // this key sorts before sealPath, so it is read first
			stored = bytes.Clone(value)
		case sealPath:
			c.Seal, err = parseSeal(value)
			if err != nil {
				return c, err
			}
			return newSealInfo(c.Seal, stored)
		}
	}
}

package sealconfig

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/usertext"
)

var staticSeal = sealKind{
	parameters: []parameter{
		{name: "current_key_id", raw: true},
		{name: "current_key", raw: true},
		{name: "previous_key_id", raw: true},
		{name: "previous_key", raw: true},
	},
	open: openStatic,
	key:  func(p map[string]string) string { return p["current_key_id"] },
}

func openStatic(p map[string]string) (seal.Auto, error) {
	s, err := readStatic(p)
	if err != nil {
		return nil, err
	}

	if !isPipe(p["current_key"]) && !isPipe(p["previous_key"]) {
		s.SetSource(func() (*seal.Static, error) { return readStatic(p) })
	}
	return s, nil
}

// isPipe reports whether source names a file that cannot be read twice.
func isPipe(source string) bool {
	path, isFile := strings.CutPrefix(source, "file://")
	if !isFile {
		return false
	}

	info, err := os.Stat(path)
	return err != nil || !info.Mode().IsRegular()
}

func readStatic(p map[string]string) (*seal.Static, error) {
	current, err := staticKey(p, "current")
	if err != nil {
		return nil, err
	}
	if p["previous_key"] == "" && p["previous_key_id"] == "" {
		return seal.NewStatic(*current, nil)
	}

	previous, err := staticKey(p, "previous")
	if err != nil {
		return nil, err
	}
	return seal.NewStatic(*current, previous)
}

// staticKey reads the "current" or "previous" key from the stanza, a file or an environment variable.
func staticKey(p map[string]string, name string) (*seal.StaticKey, error) {
	id, source := p[name+"_key_id"], p[name+"_key"]
	if id == "" || source == "" {
		return nil, fmt.Errorf("%[1]s_key_id and %[1]s_key are required: "+
			"the ID is a name that you choose; give the key as file://PATH, env://NAME or a base64 value", name)
	}

	text, err := readReference(source)
	if err != nil {
		return nil, fmt.Errorf("%s_key: %w", name, err)
	}
	defer clear(text)

	key := decodeKey(text)
	if key == nil {
		return nil, fmt.Errorf("%s_key: the key must be %d bytes, given in base64, in hexadecimal or as a binary file. "+
			"Save a text file as UTF-8. Never replace a key that a cluster uses. For a new seal, generate one with \"openssl rand -out FILE %[2]d\"", name, secret.KeySize)
	}
	return &seal.StaticKey{ID: id, Key: key}, nil
}

// decodeKey accepts a raw, hexadecimal or base64 key, and returns nil for anything else.
func decodeKey(text []byte) secret.Bytes {
	if len(text) == secret.KeySize {
		return bytes.Clone(text)
	}

	decoded, err := usertext.Decode(text)
	if err != nil {
		return nil
	}
	trimmed := strings.TrimSpace(decoded)

	decoders := []func(string) ([]byte, error){hex.DecodeString, base64.StdEncoding.DecodeString, base64.RawStdEncoding.DecodeString}
	for _, decode := range decoders {
		if key, err := decode(trimmed); err == nil && len(key) == secret.KeySize {
			return key
		}
	}
	return nil
}

package keyshare

import (
	"bytes"
	"encoding/base64"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/usertext"
)

func PGPKeys(files []string) ([]string, error) {
	var keys []string
	for _, file := range files {
		key, err := PGPKey(file)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// PGPKey reads a PGP public key as the API takes it: base64 of the binary form. A file may hold that, or the
// binary form itself; an armoured key is sent on for the server to judge.
func PGPKey(file string) (string, error) {
	if strings.HasPrefix(file, "keybase:") {
		return "", cli.Usagef("Error reading PGP key %q: Keybase is not supported; save the key in a file and pass the file name", file)
	}
	content, err := os.ReadFile(strings.TrimPrefix(file, "@"))
	if err != nil {
		return "", cli.Usagef("Error reading PGP key: %w", err)
	}
	if len(bytes.TrimSpace(content)) == 0 {
		return "", cli.Usagef("Error reading PGP key: %s is empty", file)
	}
	if text, err := usertext.Decode(content); err == nil { // else it is the binary form, or has a comment in another encoding
		content = []byte(strings.TrimSpace(usertext.Lines(text)))
		if _, err := base64.StdEncoding.DecodeString(string(content)); err == nil {
			return string(content), nil
		}
	}
	return base64.StdEncoding.EncodeToString(content), nil
}

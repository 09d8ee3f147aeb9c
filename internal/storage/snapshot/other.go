package snapshot

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// CheckOther verifies the checksums of a Vault or OpenBao snapshot. Its archive has the same files as ours, but another state format,
// which is not parsed. Any problem is ErrDamaged, including a snapshot that Strongroom created.
func CheckOther(r io.Reader) error {
	gz, err := gzip.NewReader(r)
	if err != nil {
		return damaged("%v", err)
	}

	sums := map[string]string{}
	texts := map[string][]byte{}
	files := tar.NewReader(gz)
	for {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return damaged("%v", err)
		}

		sum := sha256.New()
		rest := io.TeeReader(files, sum)
		if h.Name != stateName {
			texts[h.Name], err = io.ReadAll(io.LimitReader(rest, maxMeta))
			if err != nil {
				return damaged("%v", err)
			}
		}
		if _, err := io.Copy(io.Discard, rest); err != nil {
			return damaged("%v", err)
		}
		sums[h.Name] = fmt.Sprintf("%x", sum.Sum(nil))
	}

	if _, err := io.Copy(io.Discard, gz); err != nil { // read to the end, so that gzip verifies its checksum
		return damaged("%v", err)
	}

	for _, name := range []string{metaName, stateName} {
		if sums[name] == "" || !strings.Contains(string(texts[sumsName]), sums[name]+"  "+name) {
			return damaged("%s is missing, or its checksum does not match", name)
		}
	}

	var meta Meta
	if err := json.Unmarshal(texts[metaName], &meta); err != nil || meta.ServerVersion != "" { // only Strongroom writes that field
		return damaged("%s is not in the format of Vault or OpenBao", metaName)
	}
	return nil
}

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

// CheckOther reads the archive of a snapshot of Vault or OpenBao to its end and compares its checksums. Such an archive has the files of this
// server's with another state, which it does not open. What is wrong with the file is an ErrDamaged, also that this server made it.
func CheckOther(r io.Reader) error {
	gz, err := gzip.NewReader(r)
	if err != nil {
		return damaged("%v", err)
	}
	found, texts := map[string]string{}, map[string][]byte{}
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
			if texts[h.Name], err = io.ReadAll(io.LimitReader(rest, maxMeta)); err != nil {
				return damaged("%v", err)
			}
		}
		if _, err := io.Copy(io.Discard, rest); err != nil {
			return damaged("%v", err)
		}
		found[h.Name] = fmt.Sprintf("%x", sum.Sum(nil))
	}
	if _, err := io.Copy(io.Discard, gz); err != nil { // the compression's own checksum ends the file
		return damaged("%v", err)
	}
	for _, name := range []string{metaName, stateName} {
		if found[name] == "" || !strings.Contains(string(texts[sumsName]), found[name]+"  "+name) {
			return damaged("%s is missing, or its checksum does not match", name)
		}
	}
	var meta Meta
	if err := json.Unmarshal(texts[metaName], &meta); err != nil || meta.ServerVersion != "" {
		return damaged("%s is not in the format of Vault or OpenBao", metaName)
	}
	return nil
}

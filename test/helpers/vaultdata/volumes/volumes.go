// Package volumes gives tests the data directories of real Vault servers. record.sh and record-awskms.sh describe them. They hold nobody's data.
package volumes

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"embed"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

//go:embed *.tar.gz *.json *.snap transit-key
var files embed.FS

// Cluster is what Vault printed when it was initialized.
type Cluster struct {
	UnsealKeys   []string `json:"unseal_keys_b64"`
	RecoveryKeys []string `json:"recovery_keys_b64"`
	RootToken    string   `json:"root_token"`
	Name         string   `json:"cluster_name"`
	ID           string   `json:"cluster_id"`
}

// File returns a recorded file.
func File(t testing.TB, name string) []byte {
	t.Helper()
	content, err := files.ReadFile(name)
	must(t, err)
	return content
}

// Load reads the keys of the cluster "raft", "file", "other", "transit" or "awskms".
func Load(t testing.TB, name string) (c Cluster) {
	t.Helper()
	must(t, json.Unmarshal(File(t, name+".json"), &c))
	return c
}

// Unpack writes a recorded directory into dir. addresses replace those of Vault's Raft members, in the order of their numbers,
// so that no server dials a port that the test does not own. Each has the form 127.0.0.1:NNNNN.
func Unpack(t testing.TB, name, dir string, addresses ...string) {
	t.Helper()
	extract(t, name, dir, strings.NewReplacer())
	info, err := vaultstorage.Inspect(dir)
	must(t, err)
	if len(info.Servers) != len(addresses) {
		t.Fatalf("%s needs %d addresses", name, len(info.Servers))
	}
	var pairs []string
	for i, s := range info.Servers {
		if len(s.Address) != len(addresses[i]) {
			t.Fatalf("%s cannot replace %s", addresses[i], s.Address)
		}
		pairs = append(pairs, s.Address, addresses[i])
	}
	extract(t, name, dir, strings.NewReplacer(pairs...))
}

func extract(t testing.TB, name, dir string, replacer *strings.Replacer) {
	t.Helper()
	gz, err := gzip.NewReader(bytes.NewReader(File(t, name+".tar.gz")))
	must(t, err)
	for archive := tar.NewReader(gz); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return
		}
		must(t, err)
		path := filepath.Join(dir, h.Name)
		if h.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(path, 0o700))
			continue
		}
		content := make([]byte, h.Size)
		_, err = io.ReadFull(archive, content)
		must(t, err)
		// Most of a bbolt file is zeros, which a sparse file does not store.
		must(t, os.WriteFile(path, []byte(replacer.Replace(string(bytes.TrimRight(content, "\x00")))), 0o600))
		must(t, os.Truncate(path, h.Size))
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package sealconfig

import (
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

func (s Stanza) source() *seal.Source {
	return seal.NewSource(s.files(), func() (seal.Auto, error) { return openSeal(s) })
}

// files returns the paths of the files that the stanza names.
func (s Stanza) files() []string {
	var paths []string
	for name, value := range s.Params {
		path, err := pathReference(value)
		if err != nil || path == "" {
			continue
		}

		if strings.HasPrefix(value, "file://") || isPathSetting(name, path) {
			paths = append(paths, path)
		}
	}

	if binary := s.pluginBinary(); binary != "" {
		paths = append(paths, binary)
	}

	slices.Sort(paths)
	return slices.Compact(paths)
}

func isPathSetting(name, value string) bool {
	switch name {
	case "tls_ca_cert", "tls_client_cert", "tls_client_key", "shared_creds_filename", "web_identity_token_file", "cert_path":
		return true
	case "credentials": // may be the JSON itself
		return !strings.Contains(value, "{")
	case "lib": // may be a name for the dynamic linker
		return filepath.IsAbs(value)
	}
	return false
}

// pluginBinary returns "" for a seal that runs in this process.
func (s Stanza) pluginBinary() string {
	if s.plugin == nil {
		return ""
	}
	if s.plugin.command.Path != "" {
		return s.plugin.command.Path
	}

	path, _ := findPKCS11Binary(s.plugin.directory) // openSeal reports the error
	return path
}

// CheckDisabled opens the seal that a migration has left behind. It has no health check, but a start fails without its files.
func (seals Stanzas) CheckDisabled() error {
	for _, s := range seals {
		if s.Multi || !s.Disabled || len(s.source().Pipes) > 0 {
			continue
		}

		auto, err := openSeal(s)
		if err != nil {
			return err
		}
		if closer, ok := auto.(io.Closer); ok {
			_ = closer.Close() // it was never called, so nothing runs
		}
	}
	return nil
}

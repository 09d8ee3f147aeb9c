package server

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// registerDevPlugins registers every executable in -dev-plugin-dir under its file name.
func (s *running) registerDevPlugins(ctx context.Context, directory, rootToken string) {
	files, err := os.ReadDir(directory)
	if err != nil {
		s.logger.Warn("cannot read -dev-plugin-dir", "error", err)
	}

	for _, file := range files {
		path := filepath.Join(directory, file.Name())
		info, err := os.Stat(path)
		isExecutable := err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
		if !isExecutable {
			continue
		}

		if err := s.registerFile(ctx, path, rootToken); err != nil {
			s.logger.Warn("cannot register a plugin from -dev-plugin-dir", "file", file.Name(), "error", err)
		}
	}
}

func (s *running) registerFile(ctx context.Context, path, rootToken string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()

	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return err
	}

	name := filepath.Base(path)
	body, err := json.Marshal(map[string]string{"command": name, "sha256": fmt.Sprintf("%x", sum.Sum(nil))})
	if err != nil {
		return err
	}

	session := s.node.Session()
	if session == nil {
		return errors.New("the server is not active")
	}
	_, err = session.Serve(ctx, &gateway.Request{
		ID:        "dev",
		Operation: engine.Update,
		Path:      "sys/plugins/catalog/" + name,
		Token:     rootToken,
		Body:      body,
	})
	return err
}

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
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/database"
	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/settings"
)

// catalog builds the plugin catalog from the secret, auth and database blocks. An invalid block is skipped
// with a warning, because earlier releases started despite it.
func (p *pluginSettings) catalog(d *settings.Decoder) catalog.Catalog {
	c := catalog.Catalog{Directory: p.directory, TempDir: p.tempDir, File: p.file}
	for i := range p.blocks {
		b := &p.blocks[i]
		if catalog.CheckType(b.kind) != nil {
			continue
		}
		b.used = true
		id := catalog.ID{Type: b.kind, Name: b.name}
		plugin, err := p.declared(d, id, b.body)
		if _, twice := (catalog.Entry{Versions: c.Declared[id]}).Find(plugin.Version); twice && err == nil {
			err = errors.New("an earlier block declares the same version of this plugin")
		}
		if err != nil {
			d.Warnf("plugin %q %q at %s is not registered: %v", b.kind, b.name, b.body.At, err)
			continue
		}
		if c.Declared == nil {
			c.Declared = map[catalog.ID][]catalog.Plugin{}
		}
		c.Declared[id] = append(c.Declared[id], plugin)
	}
	return c
}

func (p *pluginSettings) declared(d *settings.Decoder, id catalog.ID, body *settings.Block) (plugin catalog.Plugin, err error) {
	c, err := p.command(d, body)
	switch {
	case p.noRegister:
		return plugin, errors.New("plugin_auto_register is false")
	case err != nil:
		return plugin, err
	case c.Path == "" || c.SHA256 == nil:
		return plugin, errors.New("its block must set command and sha256sum")
	case id.Type == catalog.Database && slices.Contains(database.Builtin(), id.Name), id.Type != catalog.Database && mount.IsReservedType(builtin(), id.Name):
		return plugin, errors.New("that name is reserved for a built-in type: choose another name")
	}
	plugin = catalog.Plugin{SHA256: c.SHA256, Args: c.Args, Env: c.Env}
	directory, err := filepath.Abs(p.directory)
	if err == nil {
		plugin.Command, err = filepath.Rel(directory, c.Path)
	}
	if err == nil {
		plugin.Version, err = catalog.ParseVersion(c.Version)
	}
	return plugin, errors.Join(err, catalog.CheckName(id.Name))
}

// registerDevPlugins registers every executable in -dev-plugin-dir under its file name.
func (s *running) registerDevPlugins(ctx context.Context, directory, rootToken string) {
	files, err := os.ReadDir(directory)
	if err != nil {
		s.logger.Warn("cannot read -dev-plugin-dir", "error", err)
	}
	for _, file := range files {
		path := filepath.Join(directory, file.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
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
	sum, name := sha256.New(), filepath.Base(path)
	if _, err := io.Copy(sum, f); err != nil {
		return err
	}
	body, err := json.Marshal(map[string]string{"command": name, "sha256": fmt.Sprintf("%x", sum.Sum(nil))})
	if err != nil {
		return err
	}
	session := s.node.Session()
	if session == nil {
		return errors.New("the server is not active")
	}
	_, err = session.Serve(ctx, &gateway.Request{ID: "dev", Operation: engine.Update, Path: "sys/plugins/catalog/" + name, Token: rootToken, Body: body})
	return err
}

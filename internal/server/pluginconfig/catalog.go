package pluginconfig

import (
	"errors"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/settings"
)

// Catalog builds the plugin catalog from the secret, auth and database blocks. An invalid block is skipped
// with a warning, so that it cannot keep a server from starting.
func (p *Settings) Catalog(d *settings.Decoder, isBuiltin func(catalog.ID) bool) catalog.Catalog {
	c := catalog.Catalog{Directory: p.Directory, TempDir: p.tempDir, File: p.file}
	for i := range p.blocks {
		b := &p.blocks[i]
		if catalog.CheckType(b.kind) != nil { // a kms block, or an unknown type, which WarnOfUnused reports
			continue
		}
		b.used = true

		id := catalog.ID{Type: b.kind, Name: b.name}
		plugin, err := p.decodePlugin(d, id, b.body, isBuiltin)
		earlier := catalog.Entry{Versions: c.Declared[id]}
		if _, isDuplicate := earlier.Find(plugin.Version); isDuplicate && err == nil {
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

func (p *Settings) decodePlugin(
	d *settings.Decoder, id catalog.ID, body *settings.Block, isBuiltin func(catalog.ID) bool,
) (plugin catalog.Plugin, err error) {
	c, err := p.Command(d, body)
	if p.noRegister { // takes precedence over a mistake in the block
		return plugin, errors.New("plugin_auto_register is false")
	}
	if err != nil {
		return plugin, err
	}

	switch {
	case c.Path == "" || c.SHA256 == nil:
		return plugin, errors.New("its block must set command and sha256sum")
	case isBuiltin(id):
		return plugin, errors.New("that name is reserved for a built-in type: choose another name")
	}

	plugin = catalog.Plugin{SHA256: c.SHA256, Args: c.Args, Env: c.Env}
	nameErr := catalog.CheckName(id.Name) // reported together with a path or version error

	directory, err := filepath.Abs(p.Directory)
	if err != nil {
		return plugin, errors.Join(err, nameErr)
	}
	plugin.Command, err = filepath.Rel(directory, c.Path)
	if err != nil {
		return plugin, errors.Join(err, nameErr)
	}

	plugin.Version, err = catalog.ParseVersion(c.Version)
	return plugin, errors.Join(err, nameErr)
}

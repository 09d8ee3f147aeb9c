// Package pluginconfig decodes the plugin settings and plugin blocks of a server's configuration.
package pluginconfig

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/settings"
)

// Settings are the top-level settings for plugins of every type.
type Settings struct {
	Directory string // plugin_directory

	tempDir    string
	file       pluginhost.FileRule
	noRegister bool // plugin_auto_register = false
	blocks     []pluginBlock
}

// pluginBlock is a plugin "TYPE" "NAME" block. Its body is decoded when something uses the plugin.
type pluginBlock struct {
	kind, name string
	body       *settings.Block
	used       bool
}

// Setters returns the top-level keys that fill p.
func (p *Settings) Setters(d *settings.Decoder) settings.Setters {
	return settings.Setters{
		"plugin_directory":        settings.Text(&p.Directory),
		"plugin_tmpdir":           settings.Text(&p.tempDir),
		"plugin_auto_register":    settings.Not(&p.noRegister),
		"plugin_file_permissions": d.Mode(&p.file.Mode),
		"plugin_file_uid": func(f settings.Field) error {
			p.file.UID = new(int)
			return settings.Count(p.file.UID, 0, math.MaxInt32)(f)
		},
		"plugin": settings.Labelled("kms", func(kind string, named *settings.Block) error {
			for _, f := range named.Fields {
				body, ok := f.Value.(*settings.Block)
				if !ok {
					return fmt.Errorf("%s: the plugin's name is missing: write plugin %q \"NAME\" { … }", named.At, kind)
				}
				body.At = named.At
				p.blocks = append(p.blocks, pluginBlock{kind: kind, name: f.Name, body: body})
			}
			return nil
		}),
	}
}

// ClaimBlock returns a plugin's block, or nil, and marks it as used.
func (p *Settings) ClaimBlock(kind, name string) (body *settings.Block, err error) {
	for i := range p.blocks {
		b := &p.blocks[i]
		if b.kind != kind || b.name != name {
			continue
		}
		if body != nil {
			return nil, fmt.Errorf("%s: duplicate block for plugin %q %q (the first is at %s): keep one", b.body.At, kind, name, body.At)
		}

		body = b.body
		b.used = true
	}
	return body, nil
}

// WarnOfUnused warns of the blocks that neither ClaimBlock nor Catalog has used.
func (p *Settings) WarnOfUnused(d *settings.Decoder) {
	for _, b := range p.blocks {
		switch {
		case b.used:
		case b.kind == "kms":
			d.Warnf("plugin %q %q at %s has no effect: there is no seal %q", b.kind, b.name, b.body.At, b.name)
		default:
			d.Warnf("plugin %q %q at %s has no effect: the plugin types are auth, database, kms and secret", b.kind, b.name, b.body.At)
		}
	}
}

// Command decodes a plugin block. Path stays empty if the block has no command.
func (p *Settings) Command(d *settings.Decoder, body *settings.Block) (pluginhost.Command, error) {
	c := pluginhost.Command{TempDir: p.tempDir, File: p.file}
	known := settings.Setters{
		"command":   settings.Parsed(&c.Path, p.resolve),
		"sha256sum": settings.Parsed(&c.SHA256, parseSHA256),
		"args":      stringList(&c.Args),
		"env":       stringList(&c.Env),
		"version":   settings.Text(&c.Version),
		"image": settings.Refused("plugins are not downloaded from images: " +
			"put the binary into plugin_directory, and set command to the binary's name"),
	}
	d.Ignore(known, "it applies only to plugin images", "binary_name")

	for _, f := range body.Fields {
		// Reject unknown settings: a misspelled sha256sum would disable the check.
		if known[strings.ToLower(f.Name)] == nil {
			return c, f.Errorf("a plugin block has no such setting: use command, sha256sum, args and env")
		}
	}

	if err := d.Decode(body, known); err != nil {
		return c, err
	}
	if slices.ContainsFunc(c.Env, func(entry string) bool { return entry == "" || entry[0] == '=' }) {
		return c, fmt.Errorf("%s: env: each entry must be NAME=VALUE, or the NAME of one of the server's environment variables", body.At)
	}
	return c, nil
}

// resolve returns the path of a binary in the plugin directory.
func (p *Settings) resolve(command string) (string, error) {
	switch {
	case p.Directory == "":
		return "", errors.New("plugin_directory is missing: set it to the directory that has the binary")
	case !filepath.IsLocal(command):
		return "", errors.New("must be the name of a file in plugin_directory")
	}
	return filepath.Abs(filepath.Join(p.Directory, command))
}

func parseSHA256(text string) ([]byte, error) {
	sum, err := hex.DecodeString(text)
	if err != nil || len(sum) != sha256.Size {
		return nil, errors.New("it must be 64 hexadecimal digits, like the hash that the sha256sum command prints")
	}
	return sum, nil
}

// stringList accepts only a list. settings.Texts would split a single string at its spaces and commas.
func stringList(to *[]string) settings.Setter {
	return func(f settings.Field) error {
		list, ok := f.Value.([]string)
		if !ok {
			return f.Errorf("expected a list of strings")
		}
		*to = list
		return nil
	}
}

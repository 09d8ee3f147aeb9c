package sealconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/server/pluginconfig"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/kmsplugin"
)

type sealPlugin struct {
	command   pluginhost.Command // without a Path for pkcs11's own binary
	directory string             // plugin_directory
	rejected  *kmsplugin.RejectedPINs
}

// KeepRejectedPINs carries rejected PINs across a reload, so that the reload does not waste a login attempt.
func KeepRejectedPINs(running, next Stanzas) {
	for _, old := range running {
		for _, s := range next {
			if s.Name == old.Name && s.plugin != nil && old.plugin != nil {
				s.plugin.rejected = old.plugin.rejected
			}
		}
	}
}

// pluginParameters returns every key of a stanza that only its plugin understands.
func pluginParameters(body *settings.Block, known settings.Setters) (parameters []parameter) {
	for _, f := range body.Fields {
		if name := strings.ToLower(f.Name); known[name] == nil {
			parameters = append(parameters, parameter{name: name})
		}
	}
	return parameters
}

// needsPlugin reports whether a seal of this type runs in another process.
func needsPlugin(sealType string) bool {
	if sealType == pkcs11Type {
		return true
	}

	_, known := sealKinds[sealType]
	return !known && sealType != Peer
}

// bindPluginsOfFile is BindPlugins for commands that ignore the rest of a server's configuration.
func bindPluginsOfFile(path string, seals Stanzas) error {
	d := new(settings.Decoder)
	plugins := new(pluginconfig.Settings)
	known := plugins.Setters(d)
	if err := settings.Load([]string{path}, func(b *settings.Block) error { return d.Decode(b, known) }); err != nil {
		return err
	}
	return seals.BindPlugins(d, plugins)
}

// BindPlugins attaches the plugin block to each seal that needs one. The block may follow the stanza, or be in another file.
func (seals Stanzas) BindPlugins(d *settings.Decoder, p *pluginconfig.Settings) error {
	for i := range seals {
		s := &seals[i]
		body, err := p.ClaimBlock("kms", s.Type)
		if err != nil {
			return err
		}

		if isBuiltIn := !needsPlugin(s.Type); isBuiltIn {
			if body != nil {
				return fmt.Errorf("%s: seal %q is built in, so a plugin cannot provide it: "+
					"remove this block, or give the plugin and its seal another name", body.At, s.Type)
			}
			continue
		}

		_, hasDefaultBinary := sealKinds[s.Type] // only pkcs11
		switch {
		case body == nil && !hasDefaultBinary:
			return fmt.Errorf("%s: %s is not supported: this release supports %s and peer seals. "+
				"Any other seal needs a plugin block: plugin \"kms\" %q { … }", s.at, *s, sealTypes(), s.Type)
		case s.Type == seal.Multi || !sealName().MatchString(s.Type):
			return fmt.Errorf("%s: %s: give the plugin and its seal a name that contains only letters, digits, - and _", s.at, *s)
		}
		if body == nil {
			body = new(settings.Block)
		}

		command, err := p.Command(d, body)
		if err != nil {
			return err
		}
		if command.Path == "" && !hasDefaultBinary {
			return fmt.Errorf("%s: command is missing: set it to the name of the plugin's binary in plugin_directory", body.At)
		}

		s.plugin = &sealPlugin{command, p.Directory, new(kmsplugin.RejectedPINs)}
	}
	return nil
}

// pluginKeyParameters are the parameters that name the key in OpenBao's plugins. No other parameter is assumed to be public.
func pluginKeyParameters() []string {
	return []string{"project", "key_ring", "crypto_key", "vault_name", "kms_key_id", "key_id", "key_name", "key_label", "current_key_id"}
}

func pluginKey(params map[string]string) string {
	var parts []string
	for _, name := range pluginKeyParameters() {
		if params[name] != "" {
			parts = append(parts, fmt.Sprintf("%s %q", name, params[name]))
		}
	}
	return strings.Join(parts, ", ")
}

func openPlugin(s Stanza) (seal.Auto, error) {
	c := kmsplugin.Config{
		Type:    s.Type,
		Command: func() (pluginhost.Command, error) { return s.plugin.command, nil },
		Params:  func() (map[string]string, error) { return resolveVariables(s.Params) },
		Public:  slices.Concat(pluginKeyParameters(), []string{"address", "endpoint", "region", "mount_path", "previous_key_id"}),
		// A new key ID from a plugin may be a different key. With several seals, that needs the key holders' approval.
		NeverStale: s.Multi,
		Rejected:   s.plugin.rejected,
	}
	if s.Type == pkcs11Type {
		configurePKCS11(&c, s)
	}

	// Resolve both once, so that a mistake is reported now and not at the seal's first use.
	if _, err := c.Params(); err != nil {
		return nil, err
	}
	if _, err := c.Command(); err != nil {
		return nil, err
	}
	return kmsplugin.New(c), nil
}

// resolveVariables replaces env://NAME, because the plugin does not see the server's variables. It can read files itself.
func resolveVariables(params map[string]string) (map[string]string, error) {
	out := maps.Clone(params)
	for name, value := range params {
		if !strings.HasPrefix(value, "env://") {
			continue
		}

		content, err := readReference(value)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		out[name] = string(content)
	}
	return out, nil
}

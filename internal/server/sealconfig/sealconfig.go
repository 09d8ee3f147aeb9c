// Package sealconfig decodes and checks the seal stanzas of a server's configuration, and opens their seals.
package sealconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Stanza is one seal "TYPE" { … } block. Its parameters hold keys and tokens: they are never printed.
type Stanza struct {
	Type     string // one of sealKinds, or peer
	Name     string // unique with Multi; otherwise the type
	Priority int    // with Multi: the lowest is tried first
	Multi    bool   // the configuration has enable_multiseal
	Disabled bool   // it may open the cluster, which is about to leave it
	Params   map[string]string

	name, priority *settings.Field // as written: they count only with Multi, which a later line may set
	plugin         *sealPlugin     // nil for a seal that runs in this process
	at             settings.Position
}

// String leaves the parameters out.
func (s Stanza) String() string { return fmt.Sprintf("seal %q", s.Type) }

// File is the configuration file that has the stanza.
func (s Stanza) File() string { return s.at.File }

// Stanzas are the seals of one configuration. After the last Decode, call ApplyMultiseal, ApplyEnvironment,
// BindPlugins and Check, in that order.
type Stanzas []Stanza

// Decode adds the stanza of a seal block.
func (seals *Stanzas) Decode(d *settings.Decoder, kind string, body *settings.Block) error {
	if strings.EqualFold(kind, seal.Shamir) { // as in Vault, other types are case-sensitive: they may name a plugin
		kind = seal.Shamir
	}
	s := Stanza{Type: kind, Name: kind, Params: map[string]string{}, at: body.At}
	known := settings.Setters{
		"disabled": settings.Boolean(&s.Disabled),
		"name":     func(f settings.Field) error { s.name = &f; return nil },
		"priority": func(f settings.Field) error { s.priority = &f; return nil },
	}
	d.Ignore(known, "this server has no such feature", "key_id_prefix")
	take := func(f settings.Field) error {
		var value string
		err := settings.Text(&value)(f)
		s.Params[strings.ToLower(f.Name)] = value
		return err
	}
	k, ok := sealKinds[kind]
	switch {
	case kind == Peer:
		k.parameters = peerParameters
	case !ok:
		k.parameters = pluginParameters(body, known) // BindPlugins refuses the stanza if it has no plugin
	}
	for _, p := range k.parameters {
		known[p.name] = take
	}
	for _, f := range body.Fields {
		if k.strict && known[strings.ToLower(f.Name)] == nil {
			return f.Errorf("%s has no such setting: correct or remove it", s)
		}
	}
	err := d.Decode(body, known)
	*seals = append(*seals, s)
	return err
}

var sealName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

// ApplyMultiseal applies enable_multiseal, which gives names and priorities their meaning.
func (seals *Stanzas) ApplyMultiseal(d *settings.Decoder, enabled bool) error {
	if enabled && !slices.ContainsFunc(*seals, func(s Stanza) bool { return s.Type != Peer }) {
		*seals = append(*seals, Stanza{Type: seal.Shamir, Name: seal.Shamir, Params: map[string]string{}, at: settings.Position{File: "enable_multiseal"}})
	}
	for i := range *seals {
		s := &(*seals)[i]
		if s.Multi = enabled; !s.Multi {
			if s.name != nil || s.priority != nil {
				d.Warnf("%s: %s: name and priority have no effect without enable_multiseal = true", s.at, *s)
			}
			continue
		}
		if s.name != nil {
			if err := settings.Text(&s.Name)(*s.name); err != nil {
				return err
			}
		}
		if !sealName().MatchString(s.Name) {
			return fmt.Errorf("%s: %s: a seal name must start with a letter or digit, and can have up to 64 letters, digits, hyphens and underscores", s.at, *s)
		}
		s.Priority = lastPriority
		if s.priority != nil {
			if err := settings.Count(&s.Priority, 1, lastPriority)(*s.priority); err != nil {
				return err
			}
		}
	}
	return nil
}

// lastPriority is that of a stanza without one. Seals of equal priority are tried in the order of their stanzas.
const lastPriority = 1000

// ApplyEnvironment adds the seal of VAULT_SEAL_TYPE, if no stanza is of that type, and fills in what the environment gives.
// restores is true if the configuration has a restore block.
func (seals *Stanzas) ApplyEnvironment(restores bool, getenv func(string) string) error {
	if kind := getenv("VAULT_SEAL_TYPE"); kind != "" {
		if _, ok := sealKinds[kind]; !ok {
			return fmt.Errorf("VAULT_SEAL_TYPE: seal %q is not supported: this release supports %s", kind, sealTypes())
		}
		if !slices.ContainsFunc(*seals, func(s Stanza) bool { return s.Type == kind && !s.Disabled }) && kind != seal.Shamir {
			*seals = append(*seals, Stanza{Type: kind, Name: kind, Priority: lastPriority, Multi: seals.Multi(), Params: map[string]string{}, at: settings.Position{File: "environment"}})
		}
	}
	for _, s := range *seals {
		getenv := getenv
		if narrow := sealKinds[s.Type].variables; narrow != nil {
			getenv = narrow(s.Params, restores, getenv)
		}
		for _, p := range sealKinds[s.Type].parameters {
			if p.env == "" {
				continue
			}
			// Of two seals of one type, a variable without a name overrides only the enabled one.
			mayOverride := !p.shared && !s.Disabled
			maySet := s.Params[p.name] == "" || mayOverride
			if value := getenv(p.env); value != "" && maySet && !s.hasTwin(*seals) {
				s.Params[p.name] = value
			}
		}
		s.namedEnvironment(getenv)
	}
	return nil
}

// namedEnvironment applies the variables that end in the seal's name, such as VAULT_TOKEN_site_b.
func (s Stanza) namedEnvironment(getenv func(string) string) {
	if !s.Multi {
		return
	}
	for _, p := range sealKinds[s.Type].parameters {
		name := p.env + "_" + s.Name
		if value := cmp.Or(getenv(name), getenv(strings.ToUpper(strings.ReplaceAll(name, "-", "_")))); p.env != "" && value != "" {
			s.Params[p.name] = value
		}
	}
}

// hasTwin reports whether variables without a name are meant for another seal of s's type. Of several, they go to the
// one that is named after the type, so that no token reaches the wrong service.
func (s Stanza) hasTwin(seals Stanzas) bool {
	return s.Multi && s.Name != s.Type && slices.ContainsFunc(seals, func(o Stanza) bool { return o.Type == s.Type && o.Name != s.Name })
}

// Multi reports whether the configuration has enable_multiseal.
func (seals Stanzas) Multi() bool { return len(seals) > 0 && seals[0].Multi }

// Equal reports whether a and b have the same stanzas, in any order.
func Equal(a, b Stanzas) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x Stanza) bool {
		return !slices.ContainsFunc(b, func(y Stanza) bool {
			return x.Type == y.Type && x.Name == y.Name && x.Priority == y.Priority && x.Disabled == y.Disabled && maps.Equal(x.Params, y.Params)
		})
	})
}

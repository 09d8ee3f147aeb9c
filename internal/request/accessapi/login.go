package accessapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// login returns what a login by the role h adds to an identity.
func (h *holder) login() engine.Login {
	if h.role.Login == nil { // the auth method does not say, so assume any metadata and groups
		return engine.Login{AnyKey: true, Groups: true}
	}
	return *h.role.Login
}

// metadataVaries reports whether the role h can set the metadata key to a value that is known only at login.
func (h *holder) metadataVaries(key string) bool {
	l := h.login()
	if _, fixed := l.Metadata[key]; fixed {
		return false
	}
	return l.AnyKey || slices.Contains(l.VariableKeys, key)
}

// metadataAfter returns an alias's metadata after a login through the role h. Variable keys keep their values from last.
func (h *holder) metadataAfter(last map[string]string) map[string]string {
	metadata := map[string]string{}
	maps.Copy(metadata, h.login().Metadata)
	for key, value := range last {
		if h.metadataVaries(key) {
			metadata[key] = value
		}
	}
	return metadata
}

// callerAfter returns a copy of c with the metadata of metadataAfter, because each login replaces the alias's metadata.
func (h *holder) callerAfter(c *identity.Caller, last map[string]string) *identity.Caller {
	if c == nil {
		return nil
	}

	after := *c
	after.Entity = c.Entity.Clone()
	for i, alias := range after.Entity.Aliases {
		if alias.Accessor == h.mountAccessor {
			after.Entity.Aliases[i].Metadata = h.metadataAfter(last)
		}
	}
	return &after
}

func (h *holder) aliasPrefix() string { return "identity.entity.aliases." + h.mountAccessor + "." }

// metadataKeyOf returns the key that a template reads, if it reads the metadata of an alias at the mount of h.
func (h *holder) metadataKeyOf(template string) (string, bool) {
	return strings.CutPrefix(template, h.aliasPrefix()+"metadata.")
}

// firstLoginValues returns the template values that are the same for every alias that the role h creates.
func (h *holder) firstLoginValues(templates []string) policy.Bindings {
	values := policy.Bindings{}
	byField := map[string]map[string]string{"metadata.": h.login().Metadata, "custom_metadata.": h.login().CustomMetadata}
	for field, metadata := range byField {
		for key, value := range metadata {
			name := h.aliasPrefix() + field + key
			if _, used := slices.BinarySearch(templates, name); used {
				values[name] = value
			}
		}
	}
	return values
}

// metadataSignature is equal for two roles of a mount if their logins give the templates the same metadata.
func (h *holder) metadataSignature(templates []string) (text string) {
	for _, name := range templates {
		if key, ok := h.metadataKeyOf(name); ok {
			value, fixed := h.login().Metadata[key]
			text += fmt.Sprintf("%t %t %q", h.metadataVaries(key), fixed, value)
		}
	}
	return text
}

// identityKey is equal for two holders if they have the same template values.
func (h *holder) identityKey() string {
	if h.caller == nil {
		return fmt.Sprintf("%q", h.certainValues)
	}
	alias, _ := h.caller.Entity.In(h.mountAccessor)
	return fmt.Sprintf("%q %q %q", h.caller.Entity.ID, h.mountAccessor, alias.Metadata)
}

// valuesWith returns the template values of h, with bindings taking precedence.
func (h *holder) valuesWith(bindings policy.Bindings) policy.Values {
	return func(parts []string) (string, bool) {
		if value, ok := bindings.Value(parts); ok {
			return value, true
		}
		if h.caller != nil {
			return h.caller.Value(parts)
		}
		return h.certainValues.Value(parts)
	}
}

// expandTemplates returns the templated rules of ps with the values of h.
func (h *holder) expandTemplates(ps []*policy.Policy) []*policy.Policy {
	switch {
	case h.caller != nil:
		return acl.Fill(ps, h.caller)
	case len(h.certainValues) > 0:
		return policy.FillAll(ps, h.certainValues.Value)
	}
	return nil
}

func (h *holder) compile(ps []*policy.Policy) ruleSet { return compile(ps, h.expandTemplates(ps)) }

// compileWith is like compile, but bindings override the values of h.
func (h *holder) compileWith(ps []*policy.Policy, bindings policy.Bindings) ruleSet {
	return compile(ps, policy.FillAll(ps, h.valuesWith(bindings)))
}

// loginCanSet reports whether logins can give a token of the role h the bindings, without any change to an entity or a group.
func (h *holder) loginCanSet(bindings policy.Bindings) bool {
	for name, value := range bindings {
		field, _ := strings.CutPrefix(name, h.aliasPrefix())
		comesFromLogin := field == "name" || strings.HasPrefix(field, "metadata.")
		if comesFromLogin {
			continue
		}
		if !h.shared.canSet(name, value) && !h.hasValues(policy.Bindings{name: value}) {
			return false
		}
	}
	return true
}

// hasValues reports whether h is known to have all of the bindings.
func (h *holder) hasValues(bindings policy.Bindings) bool {
	anyValue := policy.Options{Slashes: true, Wildcards: true}
	for name, value := range bindings {
		if actual, _ := anyValue.Expand("{{"+name+"}}", h.valuesWith(nil)); actual != value {
			return false
		}
	}
	return true
}

// subjectsWith returns who can log in through h and have the bindings, or false if nobody can.
func (h *holder) subjectsWith(bindings policy.Bindings) ([]string, bool) {
	prefix := h.aliasPrefix()
	alias := engine.Alias{Name: bindings[prefix+"name"], Metadata: map[string]string{}}
	for name, value := range bindings {
		if key, ok := strings.CutPrefix(name, prefix+"metadata."); ok {
			alias.Metadata[key] = value
		} else if h.caller != nil && !h.hasValues(policy.Bindings{name: value}) {
			return nil, false // the entity is known, and lacks this value
		}
	}
	return h.subjects(alias)
}

package server

import (
	"slices"

	"github.com/strongroom/strongroom/internal/settings"
)

// The values of enable_unauthenticated_access.
const (
	rekeyAccess        = "rekey"
	generateRootAccess = "generate-root"
)

// unauthenticatedAccess decodes Vault 2.0's list of the ceremonies that need no token.
func (d *decoder) unauthenticatedAccess() settings.Setter {
	return func(f settings.Field) error {
		err := settings.Texts(&d.unauthenticated)(f)
		for _, name := range d.unauthenticated {
			if name != rekeyAccess && name != generateRootAccess {
				d.Warnf("%q in %s at %s has no effect: the only supported values are %q and %q",
					name, f.Name, f.At, rekeyAccess, generateRootAccess)
			}
		}
		return err
	}
}

// requireToken decodes a listener's own setting for one ceremony.
func (l *Listener) requireToken(ceremony string, open *bool) settings.Setter {
	return func(f settings.Field) error {
		l.explicit = append(l.explicit, ceremony)
		return settings.Not(open)(f)
	}
}

// allowUnauthenticated applies enable_unauthenticated_access. A listener's own setting takes precedence.
func (l *Listener) allowUnauthenticated(ceremonies []string) {
	if l.isPublic() {
		return
	}

	for name, open := range map[string]*bool{
		rekeyAccess:        &l.UnauthenticatedRekey,
		generateRootAccess: &l.UnauthenticatedGenerateRoot,
	} {
		if slices.Contains(ceremonies, name) && !slices.Contains(l.explicit, name) {
			*open = true
		}
	}
}

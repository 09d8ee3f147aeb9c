package settings

import (
	"crypto/tls"
	"slices"
	"strings"
)

// KeyExchanges decodes the key exchanges that a TLS listener allows. It returns nil, which selects Go's defaults, for
// an absent or empty field. maxVersion is the listener's newest TLS version, or 0 for no limit.
//
// Unknown names only cause a warning, because skipping them allows less. At least one usable name must remain.
func (d *Decoder) KeyExchanges(f Field, maxVersion uint16) ([]tls.CurveID, error) {
	if f.Value == nil {
		return nil, nil
	}

	var names []string
	if err := Texts(&names)(f); err != nil {
		return nil, err
	}

	usable := []tls.CurveID{tls.X25519, tls.CurveP256, tls.CurveP384, tls.CurveP521}
	if maxVersion == 0 || maxVersion >= tls.VersionTLS13 {
		usable = append(usable, tls.X25519MLKEM768, tls.SecP256r1MLKEM768, tls.SecP384r1MLKEM1024)
	}

	var allowed []tls.CurveID
	var skipped []string
	for _, name := range names {
		i := slices.IndexFunc(usable, func(id tls.CurveID) bool { return keyExchangeName(id.String()) == keyExchangeName(name) })
		if i < 0 {
			skipped = append(skipped, name)
			continue
		}
		allowed = append(allowed, usable[i])
	}

	if len(skipped) == 0 {
		return allowed, nil
	}
	if len(allowed) == 0 {
		return nil, f.Errorf("the listener's TLS versions support none of %q: choose from %v", skipped, usable)
	}
	d.Warnf("%s at %s lists %q, which the listener does not offer: choose from %v", f.Name, f.At, skipped, usable)
	return allowed, nil
}

// keyExchangeName gives Go's CurveP256 and NIST's P-256 the same spelling.
func keyExchangeName(name string) string {
	name = strings.ToLower(strings.TrimSpace(name))
	return strings.ReplaceAll(strings.TrimPrefix(name, "curve"), "-", "")
}

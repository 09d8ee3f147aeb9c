package settings

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/engine"
)

// setter takes one field into a Config. setters are the keys of one block.
type (
	Setter  func(Field) error
	Setters map[string]Setter
)

// Decoder walks a configuration and remembers what its author should be told.
type Decoder struct{ Warnings []string }

func (d *Decoder) Warnf(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

// Decode hands each field of b to its setter. A key nobody knows is warned of; a value written twice is an error, as one of the two
// would be lost. Every fault of the block is reported, not the first one only.
func (d *Decoder) Decode(b *Block, known Setters) error {
	var errs []error
	seen := map[string]Position{}
	for _, f := range b.Fields {
		name := strings.ToLower(f.Name)
		set, ok := known[name]
		if !ok {
			d.Warnf("unknown or unsupported field %s found in configuration at %s", f.Name, f.At)
			continue
		}
		if _, isBlock := f.Value.(*Block); !isBlock {
			if first, twice := seen[name]; twice {
				errs = append(errs, f.Errorf("set twice, first at %s: keep one of them", first))
				continue
			}
			seen[name] = f.At
		}
		errs = append(errs, set(f))
	}
	return errors.Join(errs...)
}

// Ignored is a key of Vault's that changes nothing here; the author is told, with the reason.
func (d *Decoder) Ignored(reason string) Setter {
	return func(f Field) error {
		d.Warnf("%s at %s has no effect: %s", f.Name, f.At, reason)
		return nil
	}
}

// Inert checks and keeps a value that nothing acts on yet; the author is told.
func (d *Decoder) Inert(reason string, set Setter) Setter {
	return func(f Field) error {
		return errors.Join(set(f), d.Ignored(reason)(f))
	}
}

// Ignore adds keys that have no effect to known.
func (d *Decoder) Ignore(known Setters, reason string, names ...string) Setters {
	for _, name := range names {
		known[name] = d.Ignored(reason)
	}
	return known
}

// Refused is a key that would promise what this server does not do.
func Refused(reason string) Setter {
	return func(f Field) error { return f.Errorf("%s", reason) }
}

// RefusedIfTrue is like Refused for a boolean key, but accepts false.
func RefusedIfTrue(reason string) Setter {
	return func(f Field) error {
		var enabled bool
		if err := Boolean(&enabled)(f); err != nil || !enabled {
			return err
		}
		return Refused(reason)(f)
	}
}

// Nested decodes a block's own keys.
func (d *Decoder) Nested(known Setters) Setter {
	return func(f Field) error {
		b, ok := f.Value.(*Block)
		if !ok {
			return f.Errorf("expected a block: %s { … }", f.Name)
		}
		return d.Decode(b, known)
	}
}

// Labelled is a block with a type in its first line, such as storage "raft" { … }.
func Labelled(example string, take func(kind string, body *Block) error) Setter {
	return func(f Field) error {
		b, ok := f.Value.(*Block)
		if !ok || len(b.Fields) == 0 {
			return f.Errorf("expected a block with a type: %s %q { … }", f.Name, example)
		}
		for _, inner := range b.Fields {
			body, ok := inner.Value.(*Block)
			if !ok {
				return f.Errorf("the block's type is missing: write %s %q { … }", f.Name, example)
			}
			body.At = f.At
			if err := take(inner.Name, body); err != nil {
				return err
			}
		}
		return nil
	}
}

// Parsed is a scalar that parse understands.
func Parsed[T any](to *T, parse func(string) (T, error)) Setter {
	return func(f Field) error {
		value, ok := f.Value.(string)
		if !ok {
			return f.Errorf("expected a single value, not a list or block")
		}
		v, err := parse(value)
		if err != nil {
			return f.Errorf("%w", err)
		}
		*to = v
		return nil
	}
}

func Text(to *string) Setter {
	return Parsed(to, func(s string) (string, error) { return s, nil })
}

func Boolean(to *bool) Setter {
	return Parsed(to, func(s string) (bool, error) {
		if s == "" {
			return false, nil
		}
		v, err := strconv.ParseBool(s)
		if err != nil {
			return false, errors.New("must be true or false (1, 0, \"true\" and \"false\" are also accepted)")
		}
		return v, nil
	})
}

// Not sets to to the contrary of a switch.
func Not(to *bool) Setter {
	return func(f Field) error {
		var on bool
		err := Boolean(&on)(f)
		*to = err == nil && !on
		return err
	}
}

// Count is an integer between least and most.
func Count[T int | int64 | uint64](to *T, least, most int64) Setter {
	return Parsed(to, func(s string) (T, error) {
		n, err := strconv.ParseInt(s, 0, 64)
		if err != nil {
			return 0, errors.New("must be a whole number")
		}
		if n < least || n > most {
			return 0, fmt.Errorf("must be a number from %d to %d", least, most)
		}
		return T(n), nil
	})
}

// Duration accepts 90, "90s", "24h" and "7d".
func Duration(to *time.Duration) Setter { return Parsed(to, engine.ParseDuration) }

// Size is a number of bytes; nought or less turns the limit off.
func Size(to *int64) Setter {
	set := Count(to, math.MinInt64, math.MaxInt64)
	return func(f Field) error {
		err := set(f)
		if *to <= 0 {
			*to = math.MaxInt64
		}
		return err
	}
}

// Texts is a list of strings, or one string with commas.
func Texts(to *[]string) Setter {
	return func(f Field) error {
		switch value := f.Value.(type) {
		case []string:
			*to = value
		case string:
			*to = strings.FieldsFunc(value, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
		default:
			return f.Errorf("expected a list of strings")
		}
		return nil
	}
}

// Folders is a list of absolute paths; an empty one is none.
func Folders(to *[]string) Setter {
	return func(f Field) error {
		list := []string{}
		if err := Texts(&list)(f); err != nil {
			return err
		}
		for _, path := range list {
			if !filepath.IsAbs(path) || filepath.Clean(path) == "/" {
				return f.Errorf("%q must be the absolute path of a directory other than /", path)
			}
		}
		*to = append([]string{}, list...)
		return nil
	}
}

// Networks is a list of addresses or CIDR ranges.
func Networks(to *[]netip.Prefix) Setter {
	return func(f Field) error {
		var list []string
		if err := Texts(&list)(f); err != nil {
			return err
		}
		for _, item := range list {
			prefix, err := netip.ParsePrefix(item)
			if err != nil {
				addr, aerr := netip.ParseAddr(item)
				if aerr != nil {
					return f.Errorf("%q is neither an IP address nor a range such as 10.0.0.0/8", item)
				}
				prefix = netip.PrefixFrom(addr, addr.BitLen())
			}
			*to = append(*to, prefix.Masked())
		}
		return nil
	}
}

// TLSVersion is tls10 to tls13. The old two are taken, as Vault takes them, with a warning.
func (d *Decoder) TLSVersion(to *uint16) Setter {
	versions := map[string]uint16{"tls10": tls.VersionTLS10, "tls11": tls.VersionTLS11, "tls12": tls.VersionTLS12, "tls13": tls.VersionTLS13}
	return func(f Field) error {
		err := Parsed(to, func(s string) (uint16, error) {
			v, ok := versions[s]
			if !ok {
				return 0, errors.New("must be tls10, tls11, tls12 or tls13")
			}
			return v, nil
		})(f)
		if err == nil && *to < tls.VersionTLS12 {
			d.Warnf("%s at %s allows an insecure TLS version: use tls12 or tls13", f.Name, f.At)
		}
		return err
	}
}

// OneOf is a word out of a list.
func OneOf(to *string, words ...string) Setter {
	return Parsed(to, func(s string) (string, error) { return Word(s, words...) })
}

func Word(s string, words ...string) (string, error) {
	for _, word := range words {
		if strings.EqualFold(s, word) {
			return word, nil
		}
	}
	return "", fmt.Errorf("must be one of %s, not %q", strings.Join(words, ", "), s)
}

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

	"github.com/strongroom/strongroom/internal/engine"
)

// A Setter decodes one field. Setters maps the keys of one block to their setters.
type (
	Setter  func(Field) error
	Setters map[string]Setter
)

// Decoder decodes a configuration and collects warnings.
type Decoder struct{ Warnings []string }

func (d *Decoder) Warnf(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

// Decode passes each field of b to its setter, and returns all errors together. An unknown key causes a warning. A duplicate value is an
// error, because one of the two would be lost.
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

// Ignored accepts a Vault key that has no effect here, and warns with the reason.
func (d *Decoder) Ignored(reason string) Setter {
	return func(f Field) error {
		d.Warnf("%s at %s has no effect: %s", f.Name, f.At, reason)
		return nil
	}
}

// Inert validates and stores a value that nothing uses yet, and warns about it.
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

// Refused rejects a key that asks for behavior that this server does not provide.
func Refused(reason string) Setter {
	return func(f Field) error { return f.Errorf("%s", reason) }
}

// RefusedIfTrue is like Refused for a boolean key, but accepts false.
func RefusedIfTrue(reason string) Setter {
	return func(f Field) error {
		var enabled bool
		if err := Boolean(&enabled)(f); err != nil {
			return err
		}
		if !enabled {
			return nil
		}
		return Refused(reason)(f)
	}
}

// Nested decodes a nested block.
func (d *Decoder) Nested(known Setters) Setter {
	return func(f Field) error {
		b, ok := f.Value.(*Block)
		if !ok {
			return f.Errorf("expected a block: %s { … }", f.Name)
		}
		return d.Decode(b, known)
	}
}

// Typed is like Labelled, but ignores the case of the label, as in listener "TCP" { … }. take gets it in lower case.
func Typed(example string, take func(kind string, body *Block) error) Setter {
	return Labelled(example, func(kind string, body *Block) error { return take(strings.ToLower(kind), body) })
}

// Labelled decodes a block with a label, such as env_template "NAME" { … }.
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

// Parsed decodes a scalar with parse.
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

// Not decodes a boolean and stores its negation.
func Not(to *bool) Setter {
	return func(f Field) error {
		var on bool
		err := Boolean(&on)(f)
		*to = err == nil && !on
		return err
	}
}

// Count decodes an integer from least to most, inclusive.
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

// Size decodes a limit in bytes. Zero or less disables the limit.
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

// Texts decodes a list of strings, or one string separated by commas or spaces.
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

// Folders decodes a list of absolute directory paths. An empty list is stored as non-nil.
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

// TLSVersion decodes tls10 to tls13. Like Vault, it accepts tls10 and tls11, but it warns about them.
func (d *Decoder) TLSVersion(to *uint16) Setter {
	versions := map[string]uint16{
		"tls10": tls.VersionTLS10,
		"tls11": tls.VersionTLS11,
		"tls12": tls.VersionTLS12,
		"tls13": tls.VersionTLS13,
	}

	set := Parsed(to, func(s string) (uint16, error) {
		v, ok := versions[s]
		if !ok {
			return 0, errors.New("must be tls10, tls11, tls12 or tls13")
		}
		return v, nil
	})

	return func(f Field) error {
		if err := set(f); err != nil {
			return err
		}
		if *to < tls.VersionTLS12 {
			d.Warnf("%s at %s allows an insecure TLS version: use tls12 or tls13", f.Name, f.At)
		}
		return nil
	}
}

// OneOf decodes one of words, ignoring case.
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

package token

import (
	"encoding/base64"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// A token of a throwaway Vault 2.0.1, in both forms.
const (
	vaultLong  = "hvs.CAESIM_d6g0lEfKkqJ7Op4j8TFd-X5UtPkyqdfTHuug904LwGh4KHGh2cy5ZRUZmb0VuN0oyMnNNM2l1V2lDNW9OdUY"
	vaultShort = "hvs.YEFfoEn7J22sM3iuWiC5oNuF"
)

func longForm(short string) string {
	payload := protowire.AppendString(protowire.AppendTag(nil, longTokenField, protowire.BytesType), short)
	return Prefix + base64.RawURLEncoding.EncodeToString(protowire.AppendBytes(protowire.AppendTag(nil, longPayloadField, protowire.BytesType), payload))
}

// Vault 2.0.1 accepts and refuses the same variants of its token.
func TestLongTokensAreTheTokenInside(t *testing.T) {
	for name, c := range map[string]struct {
		raw  string
		same bool
	}{
		"as issued":           {vaultLong, true},
		"another signature":   {strings.Replace(vaultLong, "EfKk", "EfOk", 1), true},
		"no signature":        {longForm(vaultShort), true},
		"an unknown field":    {vaultLong + "gAQ", true},
		"another token":       {strings.Replace(vaultLong, "b0Vu", "b0Vv", 1), false},
		"padded":              {vaultLong + "=", false},
		"truncated":           {vaultLong[:len(vaultLong)-3], false},
		"with the old prefix": {strings.TrimPrefix(vaultLong, "hv"), false},
		"with a line break":   {vaultLong[:40] + "\n" + vaultLong[40:], false},
		"nested":              {longForm(vaultLong), false},
	} {
		if got := canonical(c.raw) == vaultShort; got != c.same {
			t.Errorf("%s: accepted is %v, want %v", name, got, c.same)
		}
	}
	for _, inner := range []string{"a-chosen-id-of-some-length", BatchPrefix + strings.Repeat("A", 40)} {
		if raw := longForm(inner); canonical(raw) != raw {
			t.Errorf("%q was unwrapped, though it is not a service token", inner)
		}
	}
	if ns := Namespace(longForm(vaultShort + ".a1B2c")); ns != "a1B2c" {
		t.Errorf("the namespace is %q, want that of the token inside", ns)
	}
}

func FuzzShortForm(f *testing.F) {
	for _, seed := range []string{vaultLong, vaultShort, longForm(vaultLong), vaultShort + ".a1B2c", "root"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		if short := shortForm(raw); short != raw && !strings.HasPrefix(raw, jwtPrefix) {
			message, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(raw, Prefix))
			if err != nil || !strings.HasPrefix(short, Prefix) || !strings.Contains(string(message), short) {
				t.Fatalf("%q gives %q, which it does not contain", raw, short)
			}
		}
		if short := Prefix + raw; len(raw) >= shortBody && len(raw) < 300 && shortForm(longForm(short)) != short {
			t.Fatalf("%q does not survive the long form", short)
		}
	})
}

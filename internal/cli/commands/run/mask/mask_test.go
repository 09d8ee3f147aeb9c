package mask

import (
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func maskInChunks(m *Matcher, input string, size int) string {
	var out strings.Builder
	w := NewWriter(&out, m)
	for chunk := range slices.Chunk([]byte(input), size) {
		w.Write(chunk)
	}
	w.Close()
	return out.String()
}

func TestSecretForms(t *testing.T) {
	for _, tc := range []struct {
		name        string
		secrets     []string
		input, want string // * is the placeholder
	}{
		{"adjacent", []string{"hunter2"}, "a hunter2hunter2 hunt", "a ** hunt"},
		{"overlapping", []string{"abcdef", "defghi"}, "-abcdefghi-", "-*-"},
		{"contained", []string{"pass", "my-password"}, "my-password my-passport", "* my-*port"},
		{"empty and short", []string{"", "     ", "1", `a"c`}, `1     a"c a\"c`, `1     a"c a\"c`},
		{"trimmed", []string{" token\n"}, "(token)", "(*)"},
		{"lines", []string{"first\n}\nsecond"}, "first\n}\nsecond > first\r\n> }\r\n> second", "* > *\r\n> }\r\n> *"},
		{"escaped", []string{`a"b&c`}, `a\"b&c a\"b\u0026c`, "* *"},
		{"nested", []string{`{"keys":["inner",12345678901234567890,true]}`}, "keys inner 12345678901234567890 true", "keys * * true"},
	} {
		m := NewMatcher(tc.secrets)
		for size := 1; size <= len(tc.input); size++ {
			if got := maskInChunks(m, tc.input, size); got != strings.ReplaceAll(tc.want, "*", Placeholder) {
				t.Errorf("%s, in writes of %d bytes: %q", tc.name, size, got)
				break
			}
		}
	}
}

func TestDelaysOnlyTheStartOfASecret(t *testing.T) {
	for _, tc := range []struct{ input, atOnce, afterAbort string }{
		{"Password: ", "Password: ", "Password: "},
		{"is hunter2", "is <masked>", "is <masked>"},
		{"is hunter", "is ", "is <masked>"},
		{"finish", "finis", "finish"},
	} {
		var out strings.Builder
		w := NewWriter(&out, NewMatcher([]string{" hunter2"}))
		io.WriteString(w, tc.input)
		atOnce := out.String()
		w.Abort()

		if atOnce != tc.atOnce || out.String() != tc.afterAbort {
			t.Errorf("got %q and %q, want %+v", atOnce, out.String(), tc)
		}
	}
}

// A matcher that rescans its pending bytes would need 10^11 steps for this input.
func TestRepetitiveInputIsBounded(t *testing.T) {
	long := strings.Repeat("a", 100_000)
	for _, secrets := range [][]string{{long}, {long + "b"}, {long + "b", "aaaa"}} {
		w := NewWriter(io.Discard, NewMatcher(secrets))
		for range 1_000_000 {
			w.Write([]byte{'a'})
		}
		if size := cap(w.pending) + cap(w.matches); size > 3*len(long) {
			t.Errorf("the buffers grew to %d elements", size)
		}
	}
}

// compareWithNaiveSearch takes patterns that are separated by spaces.
func compareWithNaiveSearch(t *testing.T, words, input string, size uint8) {
	patterns := patternSet{}
	for word := range strings.FieldsSeq(words) {
		patterns[word] = true
	}

	var want strings.Builder
	maskedUntil := 0
	for i := range len(input) {
		wasMasked := i < maskedUntil
		for pattern := range patterns {
			if strings.HasPrefix(input[i:], pattern) {
				maskedUntil = max(maskedUntil, i+len(pattern))
			}
		}
		if i >= maskedUntil {
			want.WriteByte(input[i])
		} else if !wasMasked {
			want.WriteString(Placeholder)
		}
	}

	if got := maskInChunks(compile(patterns), input, int(size)+1); got != want.String() {
		t.Fatalf("%q in %q, size %d: got %q, want %q", words, input, size, got, want.String())
	}
}

func TestAgreesWithNaiveSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	generate := func(alphabet string) string {
		s := make([]byte, random.IntN(40))
		for i := range s {
			s[i] = alphabet[random.IntN(len(alphabet))]
		}
		return string(s)
	}
	for range 10_000 {
		compareWithNaiveSearch(t, generate("aaabbb "), generate("ab"), uint8(random.IntN(8)))
	}
}

func FuzzWriter(f *testing.F) {
	f.Add("abab ba bbabb", "aababbabba", uint8(1))
	f.Fuzz(compareWithNaiveSearch)
}

package printable

import "testing"

func TestPrintable(t *testing.T) {
	for _, test := range []struct{ text, replaced, line string }{
		{"", "", ""},
		{" é  日本 \ufffd", " é  日本 \ufffd", "é 日本 \ufffd"},
		{"a\r\n\x1b[2Jb\t", "a???[2Jb?", "a [2Jb"},
		{"a\u009b\u202e\u2028\u00a0b", "a????b", "a b"},
		{"a\x9bb", "a\ufffdb", "a\ufffdb"},
	} {
		if got := Replace(test.text, '?'); got != test.replaced {
			t.Errorf("Replace(%q) = %q, want %q", test.text, got, test.replaced)
		}
		if got := Line(test.text); got != test.line {
			t.Errorf("Line(%q) = %q, want %q", test.text, got, test.line)
		}
		if got, want := Valid(test.text), test.text == test.replaced; got != want {
			t.Errorf("Valid(%q) = %t", test.text, got)
		}
	}
}

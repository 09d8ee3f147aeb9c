package terminal

import (
	"fmt"
	"regexp"
	"testing"
)

// TestTerminal also uses a nested shell, like the one that kubectl exec opens.
func TestTerminal(t *testing.T) {
	term := Open(t, t.TempDir(), nil)
	const pod = `PS1='~ $ ' bash --norc --noprofile --noediting -i`
	for _, test := range []struct{ text, prints, problem string }{
		{"echo a; echo b >&2\necho c", "a\nb\nc\n", ""},
		{"cat - <<EOF\n  x $((1 + 1))\nEOF", "  x 2\n", ""},
		{"echo a \\\n  b", "a b\n", ""},
		{"printf a", "a\n", ""},
		{"false | cat\necho on", "on\n", "a command failed: [exit 1: false | cat]"},
		{"test -t 0 && echo a terminal", "a terminal\n", ""},
		{pod + "\necho $((6 * 7))", "42\n", ""},
		{"(exit 3)", "\n", "a command failed: [exit 3: (exit 3)]"},
		{"true\nexit", "\n", ""},
		{"echo back", "back\n", ""},
	} {
		output, err := term.Type(t.Context(), test.text)
		if output != test.prints || fmt.Sprint(err) != test.problem && (err != nil || test.problem != "") {
			t.Errorf("%q prints %q, %v; want %q, %v", test.text, output, err, test.prints, test.problem)
		}
	}
	held := false
	if output, err := term.RunUntil(t.Context(), "sh -c 'echo begun; exec sleep 600'", regexp.MustCompile(`begun\n`), func() { held = true }); err != nil || !held {
		t.Errorf("%q, %v", output, err)
	}
}

func TestReplyToPrompt(t *testing.T) {
	term := Open(t, t.TempDir(), nil)
	term.ReplyTo(regexp.MustCompile(`Password: $`), func() string { return "hunter2" })
	output, err := term.Type(t.Context(), `read -p 'Password: ' word; echo "<$word>"`)
	if want := "Password: <hunter2>\n"; output != want || err != nil {
		t.Errorf("got %q, %v; want %q", output, err, want)
	}
}

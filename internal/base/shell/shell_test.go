package shell

import (
	"os/exec"
	"testing"
)

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{
		"/usr/bin/vault": "/usr/bin/vault",
		"":               "''",
		"/My Files/it's": `'/My Files/it'\''s'`,
		"=ls":            "'=ls'", // zsh would expand it to a path
		"a\u00a0b":       "'a\u00a0b'",
	} {
		if got := Quote(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestShellReadsOneWord(t *testing.T) {
	words := []string{"", "$(echo a)", "'; echo a; '"}
	for c := range rune(127) {
		words = append(words, string(c+1), "a"+string(c+1)+"b")
	}

	script, want := "printf '<%s>'", ""
	for _, word := range words {
		script += " " + Quote(word)
		want += "<" + word + ">"
	}

	got, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
	if err != nil || string(got) != want {
		t.Errorf("got %q, want %q: %v", got, want, err)
	}
}

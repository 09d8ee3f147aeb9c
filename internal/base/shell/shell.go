// Package shell quotes words for a POSIX shell, so that a printed command is safe to paste.
package shell

import "strings"

// plain has the characters that mean nothing to sh, bash, zsh or fish, at any position in a word.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:"

// Quote returns text as one word. It omits the quotes if text has only plain characters.
func Quote(text string) string {
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	return SingleQuote(text)
}

// SingleQuote is like Quote, but never omits the quotes.
func SingleQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

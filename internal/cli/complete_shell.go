package cli

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// envDescribe is set by the scripts that read "WORD<tab>DESCRIPTION", or the single line "<tab>files".
// bash never gets a description. Neither does an installed script that reads only words.
const envDescribe = "STRONGROOM_COMP_DESCRIBE"

// A shellLine is the command line up to the cursor, without its quoting.
type shellLine struct {
	words   []string // the finished ones
	last    string
	quote   rune // the quote that is open at the cursor, or 0
	escaped bool // the cursor is behind a backslash
}

// readShellLine splits COMP_LINE as a shell does, but expands nothing.
func readShellLine(sys IO, text string) (line shellLine) {
	runes := []rune(text)
	if cursor, err := strconv.Atoi(sys.Env("COMP_POINT")); err == nil && cursor >= 0 && cursor < len(runes) {
		runes = runes[:cursor]
	}

	var word strings.Builder
	inWord := false
	for _, r := range runes {
		isSeparator := line.quote == 0 && !line.escaped && strings.ContainsRune(" \t\n", r)
		switch {
		case isSeparator:
			if inWord {
				line.words = append(line.words, word.String())
				word.Reset()
			}
		case line.escaped:
			line.escaped = false
			if r == '\n' {
				continue
			}
			if line.quote == '"' && !strings.ContainsRune(specialInDoubleQuotes, r) {
				word.WriteByte('\\')
			}
			word.WriteRune(r)
		case r == '\\' && line.quote != '\'':
			line.escaped = true
			continue
		case line.quote != 0 && r == line.quote:
			line.quote = 0
		case line.quote == 0 && strings.ContainsRune(`'"`, r):
			line.quote = r
		default:
			word.WriteRune(r)
		}
		inWord = !isSeparator
	}

	line.last = word.String()
	return line
}

// printCompletion prints one candidate per line, in the form that the calling shell needs.
func printCompletion(sys IO, line shellLine, shellArgs []string, result completion) {
	describes := sys.Env(envDescribe) != ""
	if describes && result.files {
		fmt.Fprintln(sys.Stdout, "\tfiles")
	}

	for _, c := range result.candidates {
		switch {
		case isBash(shellArgs):
			if text, ok := bashReplacement(line, shellArgs[1], c.word); ok {
				fmt.Fprintln(sys.Stdout, text)
			}
		case describes && c.description != "":
			fmt.Fprintln(sys.Stdout, c.word+"\t"+c.description)
		case describes:
			fmt.Fprintln(sys.Stdout, c.word)
		case sys.Env("COMP_POINT") != "": // zsh's bashcompinit splits at every space, and then removes the quoting
			fmt.Fprintln(sys.Stdout, strings.ReplaceAll(escapeWithin(0, c.word), `\ `, `$'\x20'`))
		default:
			fmt.Fprintln(sys.Stdout, c.word)
		}
	}
}

// isBash recognizes bash by its arguments: the command, the part of the word that it replaces, and the previous word.
func isBash(shellArgs []string) bool { return len(shellArgs) == 3 }

// completeAtFile lists the files for "@file" or "key=@file", which bash cannot do. It leaves other words to the shell.
func completeAtFile(word string) (result completion) {
	path, hasAt := strings.CutPrefix(word, "@")
	if !hasAt {
		_, path, hasAt = strings.Cut(word, "=@")
	}
	if !hasAt {
		return completion{files: true}
	}

	directory := folderOf(path)
	typedName := strings.TrimPrefix(path, directory)
	entries, _ := os.ReadDir(cmp.Or(directory, "."))
	for _, entry := range entries {
		name := entry.Name()
		isHidden := typedName == "" && strings.HasPrefix(name, ".")
		if isHidden || !strings.HasPrefix(name, typedName) {
			continue
		}

		if info, err := os.Stat(directory + name); err == nil && info.IsDir() { // follows a link
			name += "/"
		}
		result.candidates = append(result.candidates, candidate{word: strings.TrimSuffix(word, typedName) + name})
	}
	return result
}

// bashReplacement continues typed, so that the last word becomes word. bash inserts the result without quoting it.
func bashReplacement(line shellLine, typed, word string) (string, bool) {
	rest := escapeWithin(line.quote, strings.TrimPrefix(word, line.last))
	if strings.HasSuffix(rest, `\`) { // without empty quotes, "complete -C" would join it to the next line
		rest += strings.Repeat(string(cmp.Or(line.quote, '"')), 2)
	}
	if line.escaped {
		rest, continues := strings.CutPrefix(rest, `\`)
		return typed + rest, continues
	}
	return typed + rest, true
}

const specialInDoubleQuotes = "$`\"\\"

// escapeWithin escapes text for a place where quote is open. Outside quotes, quote is 0.
func escapeWithin(quote rune, text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case quote == '\'' && r == '\'':
			b.WriteString(`'\''`)
		case quote == '"' && r == '!': // a backslash would stay in the word
			b.WriteString(`"\!"`)
		case quote == '"' && strings.ContainsRune(specialInDoubleQuotes, r), quote == 0 && needsEscape(r):
			b.WriteString(`\` + string(r))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func needsEscape(r rune) bool { return strings.ContainsRune(" '\"\\$`&|;<>()*?[]#~!{}\t\n", r) }

// Package markdown finds the code blocks of a page of the manual, for tests that run them.
package markdown

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Block is a fenced code block.
type Block struct {
	Section string // the nearest heading above it
	Lang    string
	Text    string // without the fence's indentation
	Line    int    // of the opening fence, starting at 1
	Prose   string // the text since the previous block, without headings and marks
	Output  *Block // the block of language "text" that follows directly, or nil

	// Marks are the comments since the previous block: <!-- name --> or <!-- name: value -->.
	// A comment of the form <!-- page name: value --> marks all following blocks.
	Marks map[string]string
}

// FirstLine returns the first line that is not blank or a comment.
func (b *Block) FirstLine() string {
	for line := range strings.Lines(b.Text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			return line
		}
	}
	return ""
}

// IsShell reports whether the block contains shell commands.
func (b *Block) IsShell() bool {
	return slices.Contains([]string{"bash", "sh", "shell", "console"}, b.Lang)
}

// Has reports whether the block has the mark.
func (b *Block) Has(mark string) bool {
	_, ok := b.Marks[mark]
	return ok
}

var (
	heading = regexp.MustCompile(`^#+ (.+)$`)
	fence   = regexp.MustCompile("^( *)```(.*)$")
	mark    = regexp.MustCompile(`^ *<!-- (page )?([^:]+?)(?:: (.*?))? -->$`)
)

// Parse returns the code blocks of a page, in order.
func Parse(page string) ([]*Block, error) {
	var blocks []*Block
	var indent string
	pageMarks := map[string]string{}
	next, inside := &Block{Marks: map[string]string{}}, false
	for i, line := range strings.Split(page, "\n") {
		if inside && strings.TrimSpace(line) == "```" {
			blocks, inside = append(blocks, next), false
			next = &Block{Section: next.Section, Marks: maps.Clone(pageMarks)}
		} else if inside {
			next.Text += strings.TrimPrefix(line, indent) + "\n"
		} else if m := fence.FindStringSubmatch(line); m != nil {
			indent, next.Lang, next.Line, inside = m[1], m[2], i+1, true
		} else if m := heading.FindStringSubmatch(line); m != nil {
			next.Section = m[1]
		} else if m := mark.FindStringSubmatch(line); m != nil {
			next.Marks[m[2]] = m[3]
			if m[1] != "" {
				pageMarks[m[2]] = m[3]
			}
		} else {
			next.Prose += line + "\n"
		}
	}
	if inside {
		return nil, fmt.Errorf("the block that starts in line %d is not closed", next.Line)
	}
	for i, b := range blocks {
		if i > 0 && b.Lang == "text" && strings.TrimSpace(b.Prose) == "" {
			blocks[i-1].Output = b
		}
	}
	return blocks, nil
}

var (
	continuation = regexp.MustCompile(`\\\n\s*`)
	heredoc      = regexp.MustCompile(`<<-?'?(\w+)'?`)
	spaces       = regexp.MustCompile(`[ \t]+`)
)

// Commands splits a shell script into commands, drops comment lines and collapses spaces.
// A command includes its here-document.
func Commands(script string) []string {
	var all []string
	lines := strings.Split(continuation.ReplaceAllString(script, " "), "\n")
	for i := 0; i < len(lines); i++ {
		command := strings.TrimSpace(spaces.ReplaceAllString(lines[i], " "))
		if command == "" || strings.HasPrefix(command, "#") {
			continue
		}
		if m := heredoc.FindStringSubmatch(command); m != nil {
			for i++; i < len(lines); i++ {
				command += "\n" + lines[i]
				if strings.TrimSpace(lines[i]) == m[1] {
					break
				}
			}
		}
		all = append(all, command)
	}
	return all
}

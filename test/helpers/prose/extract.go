package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"reflect"
	"regexp"
	"strconv"
	"strings"
)

var (
	threeWords  = regexp.MustCompile(`[A-Za-z%]+[,:]? [A-Za-z%]+[,:]? [A-Za-z%]+`)
	sentenceEnd = regexp.MustCompile(`([.?!]) +([A-Z\x60\[*])`)
	link        = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
	// uiText matches string literals, and the text between JSX tags.
	uiText = regexp.MustCompile(`"([^"\n]*)"|'([^'\n]*)'|\x60([^\x60\n]*)\x60|>([^<>{};="]+)[<{]`)
	// uiComment matches the comments of TypeScript that start a line.
	uiComment = regexp.MustCompile(`(?m)^ *(//.*|/\*(?s:.*?)\*/)`)
)

// appendProse appends text as a passage, unless it has fewer than three words in a row.
func appendProse(all []passage, file string, line int, text string) []passage {
	if text = strings.Join(strings.Fields(text), " "); threeWords.MatchString(text) {
		return append(all, passage{file, line, text})
	}
	return all
}

// sentences splits passages into sentences.
func sentences(all []passage) []passage {
	var split []passage
	for _, p := range all {
		for sentence := range strings.Lines(sentenceEnd.ReplaceAllString(p.text, "$1\n$2")) {
			split = appendProse(split, p.file, p.line, sentence)
		}
	}
	return split
}

// docs extracts the lines and table cells of a Markdown page. It skips headings and code blocks.
func docs(file string, content []byte) ([]passage, error) {
	if path.Ext(file) != ".md" {
		return nil, nil
	}
	var all []passage
	inCode := false
	for i, line := range strings.Split(string(content), "\n") {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
			continue
		}
		if inCode || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "<!--") {
			continue
		}
		for cell := range strings.SplitSeq(link.ReplaceAllString(line, "$1"), " | ") {
			all = appendProse(all, file, i+1, strings.Trim(cell, "|"))
		}
	}
	return all, nil
}

// messages extracts the strings that the product shows: errors, warnings, log lines, help texts and the web UI's text.
func messages(file string, content []byte) ([]passage, error) {
	switch {
	case strings.Contains(file, "test/"), strings.HasSuffix(file, "_test.go"), strings.Contains(file, ".test."), strings.HasSuffix(file, ".check.ts"):
		return nil, nil
	case strings.HasPrefix(file, "ui/src/") && strings.Contains(path.Ext(file), ".ts") && path.Base(file) != "generated.ts":
		return uiMessages(file, string(content)), nil
	}
	files, parsed, err := parseGo(file, content)
	if parsed == nil {
		return nil, err
	}
	var all []passage
	ast.Inspect(parsed, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // The parser has checked the quoting.
			if help, ok := reflect.StructTag(text).Lookup("help"); ok {
				text = help
			}
			all = appendProse(all, file, files.Position(literal.Pos()).Line, text)
		}
		return true
	})
	return all, nil
}

// uiMessages extracts text from TypeScript with patterns, so it can miss a string or include some code.
func uiMessages(file, source string) []passage {
	source = uiComment.ReplaceAllStringFunc(source, func(comment string) string {
		return strings.Repeat("\n", strings.Count(comment, "\n"))
	})
	var all []passage
	for _, match := range uiText.FindAllStringSubmatchIndex(source, -1) {
		for group := 2; group < len(match); group += 2 {
			if start := match[group]; start >= 0 {
				all = appendProse(all, file, 1+strings.Count(source[:start], "\n"), source[start:match[group+1]])
			}
		}
	}
	return all
}

// comments extracts the comments of a Go file.
func comments(file string, content []byte) ([]passage, error) {
	files, parsed, err := parseGo(file, content)
	if parsed == nil {
		return nil, err
	}
	var all []passage
	for _, group := range parsed.Comments {
		all = appendProse(all, file, files.Position(group.Pos()).Line, group.Text())
	}
	return all, nil
}

// parseGo parses a Go file. It returns no syntax tree for generated code, test data and other languages.
func parseGo(file string, content []byte) (*token.FileSet, *ast.File, error) {
	if path.Ext(file) != ".go" || strings.Contains(file, "/testdata/") {
		return nil, nil, nil
	}
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, file, content, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(parsed) {
		return nil, nil, err
	}
	return files, parsed, nil
}

package usertext

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"regexp"
	"strings"
	"unicode"
)

const (
	pemBegin    = "-----BEGIN "
	pemEnd      = "-----END "
	pemDashes   = "-----"
	base64Begin = "LS0tLS1CRUdJTi" // how "-----BEGIN" begins in base64
)

// commentedOut matches a block with a # before each of its lines.
var commentedOut = regexp.MustCompile(`(?m)^[ \t]*#[# \t]*-----BEGIN [^-\n]*-----[ \t]*\n` +
	`([ \t]*#.*\n)*?` +
	`[ \t]*#[# \t]*-----END [^-\n]*-----`)

// PEM converts text to the form that encoding/pem reads. The input may be indented, as in YAML, or use \n or spaces for line breaks, as
// in JSON and environment variables. It may also be DER, or base64, as in a Kubernetes Secret. Use Blocks to parse the result:
// encoding/pem skips damaged blocks silently.
func PEM[T ~string](text T) []byte {
	if converted := fromDER(string(text)); converted != nil {
		return converted
	}

	rest := Lines(string(text))
	if trimmed := strings.TrimSpace(rest); strings.HasPrefix(trimmed, base64Begin) {
		if decoded, err := base64.StdEncoding.DecodeString(trimmed); err == nil {
			rest = Lines(string(decoded))
		}
	}
	if strings.Contains(rest, pemDashes+`\n`) || strings.Contains(rest, pemDashes+`\r\n`) {
		rest = strings.NewReplacer(`\r\n`, "\n", `\n`, "\n").Replace(rest)
	}
	if strings.Contains(rest, "#") {
		rest = commentedOut.ReplaceAllString(rest, "")
	}

	var out strings.Builder
	for {
		before, block, after := cutBlock(rest)
		if block == "" {
			out.WriteString(rest)
			return []byte(out.String())
		}

		before = strings.TrimRight(before, " \t")
		out.WriteString(before)
		if before != "" && !strings.HasSuffix(before, "\n") {
			out.WriteString("\n")
		}
		out.WriteString(block + "\n") // the next file may follow on the same line
		rest = strings.TrimPrefix(after, "\n")
	}
}

// cutBlock finds the first PEM block in text, and reformats it if encoding/pem cannot read it. block is "" if there is none.
func cutBlock(text string) (before, block, after string) {
	begin := strings.Index(text, pemBegin)
	if begin < 0 {
		return text, "", ""
	}

	before, rest := text[:begin], text[begin:]
	label, _, hasLabel := strings.Cut(rest[len(pemBegin):], pemDashes)
	beginLine := pemBegin + label + pemDashes
	endLine := pemEnd + label + pemDashes
	bodyEnd := strings.Index(rest, endLine)
	if !hasLabel || bodyEnd < len(beginLine) { // the END line may be missing, or overlap the BEGIN line
		return text, "", ""
	}

	blockEnd := bodyEnd + len(endLine)
	block, after = rest[:blockEnd], rest[blockEnd:]
	if decoded, _ := pem.Decode([]byte(block)); decoded != nil {
		return before, block, after
	}

	dropSpace := func(r rune) rune {
		if unicode.IsSpace(r) {
			return -1
		}
		return r
	}
	body := strings.Map(dropSpace, block[len(beginLine):bodyEnd])
	return before, beginLine + "\n" + body + "\n" + endLine, after
}

// ReadPEM reads a file and converts it as PEM does.
func ReadPEM(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	if converted := fromDER(string(content)); converted != nil {
		return converted, nil
	}
	if bytes.Contains(content, []byte(pemBegin)) { // the text around the blocks may be in any encoding
		return PEM(string(content)), nil
	}

	text, err := Decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if strings.TrimSpace(text) == "" {
		return nil, fmt.Errorf("%s: the file is empty", path)
	}
	return PEM(text), nil
}

// Package nametemplate generates user and service account names from templates, with limits on time and size.
//
// https://developer.hashicorp.com/vault/docs/concepts/username-templating
package nametemplate

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"text/template/parse"
	"time"
	"uuid"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

const (
	maxRandom = 256 // characters
	// limit applies to a name, and to the result of each function. Without loops, a template's length bounds its calls.
	limit templatelimit.Limit = 16 << 10
)

// Parse reads a template. It refuses loops and calls of templates, which might never finish. Run the result with Execute.
func Parse(text string) (*template.Template, error) {
	if len(text) > 4096 {
		return nil, errors.New("it is over 4096 bytes long")
	}

	t, err := template.New("name").Funcs(functions()).Option("missingkey=error").Parse(text)
	if err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "template: name:"))
	}
	if mayRepeat(t.Root) {
		return nil, errors.New(`it may contain only text, function calls, "if" and "with": remove "range", "template" and "block"`)
	}
	return t, nil
}

// mayRepeat reports whether executing node can run one of its actions more than once.
func mayRepeat(node parse.Node) bool {
	switch n := node.(type) {
	case *parse.TextNode, *parse.ActionNode:
		return false
	case *parse.ListNode:
		return n != nil && slices.ContainsFunc(n.Nodes, mayRepeat)
	case *parse.IfNode:
		return mayRepeat(n.List) || mayRepeat(n.ElseList)
	case *parse.WithNode:
		return mayRepeat(n.List) || mayRepeat(n.ElseList)
	}
	return true
}

// Execute returns the name that a template from Parse generates.
func Execute(t *template.Template, data any) (string, error) { return limit.Execute(t, data) }

func functions() template.FuncMap {
	return limit.Funcs(template.FuncMap{
		"random":          randomAlphanumeric,
		"truncate":        truncate,
		"truncate_sha256": truncateSHA256,
		"uppercase":       strings.ToUpper,
		"lowercase":       strings.ToLower,
		"replace":         limit.Replace,
		"sha256": func(s string) string {
			sum := sha256.Sum256([]byte(s))
			return hex.EncodeToString(sum[:])
		},
		"base64":    func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
		"unix_time": func() string { return strconv.FormatInt(time.Now().Unix(), 10) },
		"unix_time_millis": func() string {
			return strconv.FormatInt(time.Now().UnixMilli(), 10)
		},
		"timestamp": func(layout string) string { return time.Now().UTC().Format(layout) },
		"uuid":      func() string { return uuid.NewV4().String() },
	})
}

func truncate(n int, s string) (string, error) {
	if n < 1 {
		return "", errors.New("truncate: 1 or more")
	}
	return s[:min(n, len(s))], nil
}

// truncateSHA256 shortens s to n bytes, the last of which are a hash of the removed part.
func truncateSHA256(n int, s string) (string, error) {
	const hashLength = 8
	if n <= hashLength {
		return "", errors.New("truncate_sha256: 9 or more")
	}
	if len(s) <= n {
		return s, nil
	}

	kept, removed := s[:n-hashLength], s[n-hashLength:]
	sum := sha256.Sum256([]byte(removed))
	return kept + hex.EncodeToString(sum[:])[:hashLength], nil
}

func randomAlphanumeric(n int) (string, error) {
	if n < 1 || n > maxRandom {
		return "", fmt.Errorf("random: 1 to %d", maxRandom)
	}

	var out strings.Builder
	for out.Len() < n {
		chunk := base64.RawURLEncoding.EncodeToString(randomBytes(n))
		chunk = strings.ReplaceAll(chunk, "-", "")
		chunk = strings.ReplaceAll(chunk, "_", "")
		out.WriteString(chunk)
	}
	return out.String()[:n], nil
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}

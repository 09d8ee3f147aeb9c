package sealconfig

import (
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/usertext"
)

// readReference returns the content of file://PATH or env://NAME, or else value itself. Its errors never contain the content.
func readReference(value string) ([]byte, error) {
	if path, ok := strings.CutPrefix(value, "file://"); ok {
		return os.ReadFile(path)
	}
	if name, ok := strings.CutPrefix(value, "env://"); ok {
		value = os.Getenv(name)
		if value == "" {
			return nil, fmt.Errorf("the environment variable %s is not set", name)
		}
	}
	return []byte(value), nil
}

// ReadSetting resolves value to a single trimmed line.
func ReadSetting(name, value string) (string, error) {
	content, err := readReference(value)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	text, err := usertext.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}

	text = strings.TrimSpace(text)
	switch {
	case text == "" && value != "":
		return "", fmt.Errorf("%s: %q is empty", name, value)
	case strings.ContainsAny(text, "\r\n"):
		return "", fmt.Errorf("%s has several lines: it must contain the value and nothing else", name)
	}
	return text, nil
}

// resolve replaces each reference with its content, except in raw parameters. It leaves unreadable references
// unchanged, and returns the first error.
func (k sealKind) resolve(params map[string]string) (resolved map[string]string, failure error) {
	resolved = maps.Clone(params)
	for _, p := range k.parameters {
		if p.raw || params[p.name] == "" {
			continue
		}

		if text, err := ReadSetting(p.name, params[p.name]); err == nil {
			resolved[p.name] = text
		} else if failure == nil {
			failure = err
		}
	}
	return resolved, failure
}

package server

import (
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/strongroom/strongroom/usertext"
)

// readReference returns the content of file://PATH or env://NAME, or else value itself. Its errors never contain the content.
func readReference(value string) ([]byte, error) {
	if path, ok := strings.CutPrefix(value, "file://"); ok {
		return os.ReadFile(path)
	}
	if name, ok := strings.CutPrefix(value, "env://"); ok {
		if value = os.Getenv(name); value == "" {
			return nil, fmt.Errorf("the environment variable %s is not set", name)
		}
	}
	return []byte(value), nil
}

// resolveTransit returns the parameters of a transit seal with each reference replaced by its content, without surrounding white space.
func resolveTransit(params map[string]string) (map[string]string, error) {
	out := maps.Clone(params)
	for _, name := range []string{"address", "token", "key_name", "mount_path", "namespace"} {
		content, err := readReference(params[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		text, err := usertext.Decode(content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		out[name] = strings.TrimSpace(text)
		switch {
		case out[name] == "" && params[name] != "":
			return nil, fmt.Errorf("%s: %q is empty", name, params[name])
		case strings.ContainsAny(out[name], "\r\n"):
			return nil, fmt.Errorf("%s has several lines: it must contain the value and nothing else", name)
		}
	}
	return out, nil
}

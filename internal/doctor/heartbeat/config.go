package heartbeat

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	DefaultInterval = 5 * time.Minute
	MinInterval     = time.Second

	maxFileSize = 16 << 10
)

// Config is the heartbeat block. Its zero value turns the heartbeat off.
type Config struct {
	URL, FailureURL Source
	Interval        time.Duration // 0: DefaultInterval
	Optional        bool          // a missing or empty source turns its URL off
	Mistake         string        // in the block; the other settings still apply
}

// Check reads the URLs, and returns the first problem. The error contains no part of a URL.
func (c Config) Check() error {
	_, err := c.resolve()
	return err
}

// targets holds valid URLs, or empty strings.
type targets struct{ ping, failure string }

// resolve returns the usable URLs even with an error, so that one can report a mistake in the other.
func (c Config) resolve() (targets, error) {
	var blockErr error
	if c.Mistake != "" {
		blockErr = errors.New(c.Mistake)
	}

	ping, pingErr := c.resolveURL("url", c.URL)
	failure, failureErr := c.resolveURL("failure_url", c.FailureURL)
	if failure != "" && failure == ping && !isUptimeKuma(failure) { // Uptime Kuma has one URL, and gets the status in the query
		failure = ""
		failureErr = errors.New("failure_url equals url, so a failure would count as a success: for Healthchecks, append /fail")
	}
	return targets{ping, failure}, cmp.Or(blockErr, pingErr, failureErr)
}

func (c Config) resolveURL(setting string, source Source) (string, error) {
	if source == "" {
		return "", nil
	}

	text, err := source.read()
	if err != nil {
		return "", fmt.Errorf("cannot read the file in %s: %w", setting, err)
	}

	text = strings.TrimSpace(text)
	switch {
	case text == "" && c.Optional:
		return "", nil
	case text == "":
		return "", fmt.Errorf("the file or variable in %s is missing or empty", setting)
	case !isHTTPURL(text):
		return "", fmt.Errorf("%s must be one URL that starts with https:// or http://, without quotes, spaces or placeholders", setting)
	}
	return text, nil
}

func isHTTPURL(text string) bool {
	isInvisible := func(r rune) bool { return !unicode.IsPrint(r) }
	if strings.ContainsAny(text, ` "<>`) || strings.ContainsFunc(text, isInvisible) {
		return false
	}

	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http"
}

// Source is a URL, file://PATH or env://NAME. It does not print, because whoever knows a URL can hide an outage.
type Source string

// Format implements fmt.Formatter.
func (Source) Format(f fmt.State, _ rune) { fmt.Fprint(f, "[redacted]") }

// read returns "" for a missing file or variable.
func (s Source) read() (string, error) {
	if name, ok := strings.CutPrefix(string(s), "env://"); ok {
		return os.Getenv(name), nil
	}
	path, ok := strings.CutPrefix(string(s), "file://")
	if !ok {
		return string(s), nil
	}

	text, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return "", pathErr.Err // the path may be a misplaced URL
	}
	return text, err
}

func readFile(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFileSize { // a pipe would block
		return "", errors.New("it must be a regular file that contains only the URL")
	}

	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	return usertext.Decode(content)
}

// isVolumeEmpty reports whether s is a file in a directory that has no files left, as when a mounted Secret is deleted.
func (s Source) isVolumeEmpty() bool {
	path, ok := strings.CutPrefix(string(s), "file://")
	if !ok {
		return false
	}

	entries, _ := os.ReadDir(filepath.Dir(path))
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") { // Kubernetes' own files start with a dot
			return false
		}
	}
	return true
}

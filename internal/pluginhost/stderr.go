package pluginhost

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// stderr receives a plugin's standard error. go-plugin writes one line at a time, of at most 64 KiB.
type stderr struct {
	log hclog.Logger // nil: nothing is logged

	mu     sync.Mutex
	reason string
}

func (w *stderr) Write(b []byte) (int, error) {
	line := bytes.TrimSpace(b)
	switch {
	case len(line) == 0:
	case line[0] == '{':
		w.logEntry(line)
	default:
		w.recordLine(string(line))
	}
	return len(b), nil
}

// recordLine keeps the first line that is not a log entry, or the first line of a Go crash.
func (w *stderr) recordLine(line string) {
	if w.log != nil {
		w.log.Debug("plugin output", "line", line)
	}

	isCrash := func(line string) bool {
		return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	isFirstCrash := isCrash(line) && !isCrash(w.reason)
	if w.reason == "" || isFirstCrash {
		w.reason = line
	}
}

// logEntry copies an entry in hclog's JSON format to the server's log.
func (w *stderr) logEntry(line []byte) {
	if w.log == nil {
		return
	}
	var entry map[string]any
	if err := json.Unmarshal(line, &entry); err != nil {
		return
	}

	name, _ := entry["@level"].(string)
	level := hclog.LevelFromString(name)
	if level == hclog.NoLevel || level == hclog.Off {
		level = hclog.Debug
	}

	var args []any
	for _, key := range slices.Sorted(maps.Keys(entry)) {
		if !strings.HasPrefix(key, "@") {
			args = append(args, key, entry[key])
		}
	}

	message, _ := entry["@message"].(string)
	w.log.Log(level, strings.Join(strings.Fields(message), " "), args...) // on one line, so that it cannot forge another entry
}

// Stderr returns a line of the plugin's standard error that is not a log entry. After a crash, that is usually the reason.
func (p *Process) Stderr() string {
	p.stderr.mu.Lock()
	defer p.stderr.mu.Unlock()
	return p.stderr.reason
}

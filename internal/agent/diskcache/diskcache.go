// Package diskcache implements the encrypted file in which an agent stores its tokens and leases across restarts.
// docs/format/agent-cache.md specifies the format.
package diskcache

import (
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/files"
	"github.com/strongroom/strongroom/internal/base/timing"
)

const (
	fileName          = "agent-cache"
	minSaveDelay      = 200 * time.Millisecond
	tokenPollInterval = 5 * time.Second // how often to check whether Kubernetes has rotated the service account token
	claimWindow       = time.Minute     // how long a restarted agent keeps the previous agent's records
)

// File stores records by name. A nil File stores nothing.
type File struct {
	config.Persist
	login   string // the configuration's login fingerprint
	logger  hclog.Logger
	changed chan struct{}

	mu         sync.Mutex
	inherited  map[string]json.RawMessage // records of the previous agent that have not been replaced or deleted
	current    map[string]json.RawMessage
	secret     []byte // the encryption key is derived from this
	memoryOnly bool   // no path is configured, or the file was deleted after it was read
	opened     time.Time
}

// content is the decrypted content of the file.
type content struct {
	Login   string                     `json:"login"`
	Records map[string]json.RawMessage `json:"records"`
}

// Open reads the previous agent's records, and ignores them if their fingerprint differs from login. previous is the File from before a
// reload, or nil. If o is nil, the records stay in memory: they survive a reload but not a restart.
func Open(o *config.Persist, login string, previous *File, logger hclog.Logger) (*File, error) {
	if o == nil {
		o = &config.Persist{}
	}

	if previous != nil && previous.Persist == *o && previous.login == login {
		previous.mu.Lock()
		defer previous.mu.Unlock()
		previous.inherited = previous.records()
		previous.current = map[string]json.RawMessage{}
		previous.opened = time.Now()
		return previous, nil
	}

	f := &File{
		Persist:   *o,
		login:     login,
		logger:    logger,
		changed:   make(chan struct{}, 1),
		opened:    time.Now(),
		inherited: map[string]json.RawMessage{},
		current:   map[string]json.RawMessage{},
	}
	if f.Path == "" {
		f.memoryOnly = true
		return f, nil
	}

	var err error
	f.secret, err = f.readSecret()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(f.Path, 0o700); err != nil {
		return nil, fmt.Errorf("cache: persist: path must be a directory that the agent can write to: %w", err)
	}

	err = f.restore()
	if err != nil && f.ExitOnErr {
		return nil, fmt.Errorf("cache: persist: cannot restore %s: %w; delete the file, or set exit_on_err = false to start without it",
			f.path(), err)
	}
	if err != nil {
		logger.Warn("cannot restore the persistent cache: starting without it", "path", f.path(), "error", err)
	}
	return f, nil
}

func (f *File) path() string { return filepath.Join(f.Path, fileName) }

// readSecret reads the secret from which the encryption key is derived.
func (f *File) readSecret() ([]byte, error) {
	secret, err := os.ReadFile(f.TokenFile)
	if err == nil && len(bytes.TrimSpace(secret)) == 0 {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return nil, fmt.Errorf("cache: persist: service_account_token_file %s: %w. "+
			"The cache's encryption key is derived from this file. "+
			"Outside Kubernetes, specify a file that contains a long random secret",
			f.TokenFile, err)
	}
	return bytes.TrimSpace(secret), nil
}

// restore reads the file. It ignores a file that was written with a different service account token or login fingerprint.
func (f *File) restore() error {
	sealed, err := os.ReadFile(f.path())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	plaintext, err := open(sealed, f.secret)
	if errors.Is(err, errWrongKey) {
		f.logger.Warn("ignoring the persistent cache", "path", f.path(), "reason", err)
		return nil
	}
	if err != nil {
		return err
	}

	var c content
	if err := json.Unmarshal(plaintext, &c); err != nil {
		return err
	}
	if c.Login != f.login {
		f.logger.Info("ignoring the persistent cache: the auth method or the server has changed", "path", f.path())
		return nil
	}

	f.inherited = c.Records
	if f.KeepAfterImport {
		return nil
	}
	f.memoryOnly = true
	return os.Remove(f.path())
}

// Persistent reports whether the records are written to disk, and so outlive the agent.
func (f *File) Persistent() bool { return f != nil && !f.memoryOnly }

// Put stores a record. It replaces any inherited record of the same name.
func (f *File) Put(name string, record any) {
	if f == nil {
		return
	}

	text, err := json.Marshal(record)
	if err != nil {
		f.logger.Error("failed to encode a cache record", "error", err)
		return
	}

	f.update(func() {
		f.current[name] = text
		delete(f.inherited, name)
	})
}

// Delete removes a record.
func (f *File) Delete(name string) {
	if f != nil {
		f.update(func() {
			delete(f.current, name)
			delete(f.inherited, name)
		})
	}
}

func (f *File) update(apply func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	apply()
	select {
	case f.changed <- struct{}{}:
	default: // a save is already pending
	}
}

// GetInherited decodes a record that the previous agent stored, and reports whether that record exists.
func (f *File) GetInherited(name string, into any) bool {
	if f == nil {
		return false
	}

	f.mu.Lock()
	text := f.inherited[name]
	f.mu.Unlock()
	if text == nil {
		return false
	}

	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // decode numbers as the client library does in responses
	return decoder.Decode(into) == nil
}

// InheritedNames returns the names of the previous agent's records that start with prefix.
func (f *File) InheritedNames(prefix string) (names []string) {
	if f == nil {
		return nil
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range f.inherited {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names
}

// Run saves the file shortly after each change, until ctx is done. It also saves when Kubernetes rotates the service account
// token. The encryption key is derived from that token, and a restarted agent will have only the new token.
func (f *File) Run(ctx context.Context) {
	ticker := time.NewTicker(tokenPollInterval)
	defer ticker.Stop()

	delay := minSaveDelay
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.changed:
			if !timing.Sleep(ctx, delay) {
				return
			}
		case <-ticker.C:
			secret, err := f.readSecret()
			rotated := err == nil && subtle.ConstantTimeCompare(secret, f.secret) != 1
			if !rotated {
				continue
			}
		}

		start := time.Now()
		f.Save()
		delay = max(minSaveDelay, 20*time.Since(start)) // the longer a save takes, the longer we wait before the next one
	}
}

// Save writes the file now.
func (f *File) Save() {
	if !f.Persistent() {
		return
	}
	if err := f.save(); err != nil {
		f.logger.Error("failed to write the persistent cache: after a restart, the agent will log in and read its secrets again",
			"path", f.path(), "error", err)
	}
}

// records returns the current records, plus the inherited ones for claimWindow after Open. The caller must hold f.mu.
func (f *File) records() map[string]json.RawMessage {
	records := map[string]json.RawMessage{}
	if time.Since(f.opened) < claimWindow {
		maps.Copy(records, f.inherited)
	}
	maps.Copy(records, f.current)
	return records
}

func (f *File) save() error {
	secret, err := f.readSecret()
	if err != nil {
		return err
	}
	f.secret = secret

	f.mu.Lock()
	records := f.records()
	f.mu.Unlock()
	plaintext, err := json.Marshal(content{f.login, records})
	if err != nil {
		return err
	}

	sealed, err := seal(plaintext, secret)
	if err != nil {
		return err
	}

	_, err = files.Replace(f.path(), sealed, files.Options{Mode: 0o600, Owner: -1, Group: -1})
	return err
}

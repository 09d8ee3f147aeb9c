// Package kept owns the file in which an agent keeps its tokens and leases for the time after a restart. docs/format/agent-cache.md specifies it.
package kept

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
	"github.com/strongroom/strongroom/internal/agent/remote"
)

const (
	name      = "agent-cache" // of the file, in its folder
	together  = 200 * time.Millisecond
	tokenLook = 5 * time.Second // between two looks whether Kubernetes has replaced the token
	settling  = time.Minute     // within which an agent asks again for what it needs of the last one's records
)

// File keeps records by their names. A nil File keeps nothing.
type File struct {
	config.Persist
	login   string // of the configuration
	logger  hclog.Logger
	changed chan struct{}

	mu     sync.Mutex
	before map[string]json.RawMessage // what the last agent left, as long as nobody has taken it
	now    map[string]json.RawMessage
	secret []byte // that the file is encrypted with
	over   bool   // nothing is written: there is no path, or another cache took over the content
	opened time.Time
}

// content is the file when it is decrypted.
type content struct {
	Login   string                     `json:"login"`
	Records map[string]json.RawMessage `json:"records"`
}

// Open reads what the last agent has left. login tells logins apart: another one may use nothing of it. former is the File
// before a reload, or nil. Without o, the File stays in memory, and only carries records over a reload.
func Open(o *config.Persist, login string, former *File, logger hclog.Logger) (*File, error) {
	if o == nil {
		o = &config.Persist{}
	}
	if former != nil && former.Persist == *o && former.login == login {
		former.mu.Lock()
		defer former.mu.Unlock()
		former.before, former.now, former.opened = former.records(), map[string]json.RawMessage{}, time.Now()
		return former, nil
	}
	f := &File{
		Persist: *o, login: login, logger: logger, changed: make(chan struct{}, 1), opened: time.Now(),
		before: map[string]json.RawMessage{}, now: map[string]json.RawMessage{},
	}
	if f.Path == "" {
		f.over = true
		return f, nil
	}
	var err error
	if f.secret, err = f.key(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(f.Path, 0o700); err != nil {
		return nil, fmt.Errorf("cache: persist: path must be a folder that the agent can write to: %w", err)
	}
	err = f.restore()
	if err != nil && f.ExitOnErr {
		return nil, fmt.Errorf("cache: persist: %s cannot be read back: %w; delete the file, or set exit_on_err = false to start without it", f.path(), err)
	}
	if err != nil {
		logger.Warn("the cache cannot be read back: starting without it", "path", f.path(), "error", err)
	}
	return f, nil
}

func (f *File) path() string { return filepath.Join(f.Path, name) }

// key is what the file is encrypted with.
func (f *File) key() ([]byte, error) {
	secret, err := os.ReadFile(f.TokenFile)
	if err == nil && len(bytes.TrimSpace(secret)) == 0 {
		err = errors.New("it is empty")
	}
	if err != nil {
		return nil, fmt.Errorf("cache: persist: service_account_token_file %s: %w; the cache is encrypted with it: outside of Kubernetes, name a file with a long random secret",
			f.TokenFile, err)
	}
	return bytes.TrimSpace(secret), nil
}

// restore reads the file. One of another token or login is as good as none.
func (f *File) restore() error {
	sealed, err := os.ReadFile(f.path())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	text, err := open(sealed, f.secret)
	if errors.Is(err, errOther) {
		f.logger.Warn("the cache is not used", "path", f.path(), "reason", err)
		return nil
	}
	var c content
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err != nil {
		return err
	}
	if c.Login != f.login {
		f.logger.Info("the cache is not used: the login or the server is another one now", "path", f.path())
		return nil
	}
	f.before = c.Records
	if f.Keep {
		return nil
	}
	f.over = true
	return os.Remove(f.path())
}

// Lasts is whether there will be a file when the agent has ended.
func (f *File) Lasts() bool { return f != nil && !f.over }

// Put keeps a record in place of what the last agent left under that name.
func (f *File) Put(name string, record any) {
	if f == nil {
		return
	}
	text, err := json.Marshal(record)
	if err != nil {
		f.logger.Error("a record of the cache cannot be written", "error", err)
		return
	}
	f.change(func() { f.now[name] = text; delete(f.before, name) })
}

// Drop forgets a record.
func (f *File) Drop(name string) {
	if f != nil {
		f.change(func() { delete(f.now, name); delete(f.before, name) })
	}
}

func (f *File) change(what func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	what()
	select {
	case f.changed <- struct{}{}:
	default: // it will be written in any case
	}
}

// Left reads a record of the last agent, and says whether there was one.
func (f *File) Left(name string, into any) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	text := f.before[name]
	f.mu.Unlock()
	if text == nil {
		return false
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // as the server's answers are read
	return decoder.Decode(into) == nil
}

// Names are those of the records that the last agent left and that begin with prefix.
func (f *File) Names(prefix string) (names []string) {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range f.before {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names
}

// Run writes the file soon after each change until ctx ends. When Kubernetes replaces the token, the next agent has the new one only.
func (f *File) Run(ctx context.Context) {
	ticker := time.NewTicker(tokenLook)
	defer ticker.Stop()
	for pause := together; ; {
		select {
		case <-ctx.Done():
			return
		case <-f.changed:
			if !remote.Sleep(ctx, pause) {
				return
			}
		case <-ticker.C:
			if secret, err := f.key(); err != nil || subtle.ConstantTimeCompare(secret, f.secret) == 1 {
				continue
			}
		}
		began := time.Now()
		f.Save()
		pause = max(together, 20*time.Since(began)) // a large file is written less often
	}
}

// Save writes the file now.
func (f *File) Save() {
	if !f.Lasts() {
		return
	}
	if err := f.save(); err != nil {
		f.logger.Error("the cache cannot be written: after a restart the agent logs in and reads again", "path", f.path(), "error", err)
	}
}

// records returns the current records, and inherited ones that may still be claimed. The mutex is held.
func (f *File) records() map[string]json.RawMessage {
	records := map[string]json.RawMessage{}
	if time.Since(f.opened) < settling {
		maps.Copy(records, f.before)
	}
	maps.Copy(records, f.now)
	return records
}

func (f *File) save() error {
	secret, err := f.key()
	if err != nil {
		return err
	}
	f.secret = secret
	f.mu.Lock()
	records := f.records()
	f.mu.Unlock()
	text, err := json.Marshal(content{f.login, records})
	if err != nil {
		return err
	}
	sealed, err := seal(text, secret)
	if err != nil {
		return err
	}
	_, err = files.Replace(f.path(), sealed, files.Options{Mode: 0o600, Owner: -1, Group: -1})
	return err
}

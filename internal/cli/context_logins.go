package cli

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

const loginsVersion = 1

// loginFile is the content of logins.json. It is not part of contexts.json, because the readers of that file refuse unknown fields.
type loginFile struct {
	Version int                   `json:"version"`
	Logins  map[string]loginEntry `json:"logins"` // by the context's name
}

type loginEntry struct {
	// Context has the settings at the time of the login, without the token. An editor may have changed them since.
	Context SavedContext `json:"context"`
	RememberedLogin
}

// RememberedLogin is how a user last logged in to a context. It contains no secret.
type RememberedLogin struct {
	Namespace string            `json:"namespace,omitempty"` // of the auth method, which may be a parent of the context's
	Method    string            `json:"method"`
	Path      string            `json:"path"`
	Arguments map[string]string `json:"arguments,omitempty"`
}

func (s SavedContext) withoutToken() SavedContext {
	s.Token = ""
	return s
}

func (d contextDir) loginsFile() string { return filepath.Join(string(d), "logins.json") }

// loadLogins treats an unreadable file as empty, because the next login replaces what was lost.
func (d contextDir) loadLogins() map[string]loginEntry {
	empty := map[string]loginEntry{}
	content, err := os.ReadFile(d.loginsFile())
	if err != nil {
		return empty
	}

	var file loginFile
	if err := json.Unmarshal(content, &file); err != nil {
		return empty
	}
	if file.Version != loginsVersion || file.Logins == nil {
		return empty
	}
	return file.Logins
}

// saveLogins requires the lock.
func (d contextDir) saveLogins(logins map[string]loginEntry) error {
	content, err := json.MarshalIndent(loginFile{loginsVersion, logins}, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(d.loginsFile(), append(content, '\n'), 0o600)
}

// RecallLogin returns a context's login, unless the context had other settings then. A password must not follow a name to another server.
func (d contextDir) RecallLogin(name string, saved SavedContext) (RememberedLogin, bool) {
	entry, found := d.loadLogins()[name]
	if !found || entry.Context != saved.withoutToken() {
		return RememberedLogin{}, false
	}
	return entry.RememberedLogin, true
}

// RememberLogin replaces a context's login. saved has the settings with which the login succeeded.
func (d contextDir) RememberLogin(name string, saved SavedContext, login RememberedLogin) error {
	lock, err := d.lock()
	if err != nil {
		return err
	}
	defer lock.Close()

	logins := d.loadLogins()
	logins[name] = loginEntry{saved.withoutToken(), login}
	return d.saveLogins(logins)
}

// pruneLogins removes the logins of contexts that were changed or deleted. It requires the lock.
func (d contextDir) pruneLogins(contexts map[string]SavedContext) {
	logins := d.loadLogins()
	before := len(logins)
	maps.DeleteFunc(logins, func(name string, entry loginEntry) bool { return entry.Context != contexts[name].withoutToken() })

	if len(logins) < before {
		_ = d.saveLogins(logins) // RecallLogin ignores a stale entry
	}
}

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	contextsVersion = 1
	NoContext       = "none" // the reserved name that turns contexts off
)

// ContextFile is the content of contexts.json. A token shares the file with its server's address and CA, so they change atomically.
type ContextFile struct {
	Version  int                     `json:"version"`
	Current  string                  `json:"current,omitempty"`
	Contexts map[string]SavedContext `json:"contexts"`
}

type SavedContext struct {
	ContextServer
	Namespace string `json:"namespace,omitempty"`
	Token     string `json:"token,omitempty"`
}

// ContextServer identifies a token's issuer. The address is not enough, because several clusters may be forwarded to one port.
type ContextServer struct {
	Address       string `json:"address"`
	CACert        string `json:"ca_cert,omitempty"` // PEM; empty means the system's CAs
	TLSServerName string `json:"tls_server_name,omitempty"`
}

// contextNamePattern allows only names that need no quoting in a shell.
var contextNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func IsContextName(name string) bool {
	return name != NoContext && len(name) <= 64 && contextNamePattern.MatchString(name)
}

func (f *ContextFile) Find(name string) (SavedContext, error) {
	saved, found := f.Contexts[name]
	if !found {
		names := strings.Join(append(SortedKeys(f.Contexts), NoContext), ", ")
		return saved, Usagef(`There is no context %q (valid: %s). To create it, run "vault context add"`, name, names)
	}
	return saved, nil
}

// parseContexts refuses unknown fields, because ignoring a misspelled ca_cert would trust other servers.
func parseContexts(content []byte) (*ContextFile, error) {
	text, err := usertext.Decode(content)
	if err != nil {
		return nil, err
	}
	if _, err := usertext.Object(text); err != nil { // names the line, and never quotes a token
		return nil, err
	}

	var file ContextFile
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&file); err != nil {
		return nil, err
	}
	if file.Version != contextsVersion {
		return nil, fmt.Errorf("its version is %d, but this release reads only version %d", file.Version, contextsVersion)
	}
	if file.Contexts == nil {
		return nil, errors.New(`"contexts" is missing`)
	}

	for name, saved := range file.Contexts {
		if !IsContextName(name) {
			return nil, fmt.Errorf("%q is not a valid context name", name)
		}
		if err := saved.Validate(); err != nil {
			return nil, fmt.Errorf("context %q: %w", name, err)
		}
	}
	if _, found := file.Contexts[file.Current]; file.Current != "" && !found {
		return nil, fmt.Errorf("the current context %q does not exist", file.Current)
	}
	return &file, nil
}

// contextDir is the path of ~/.vault-contexts, or "" without a home directory.
type contextDir string

func (sys IO) ContextDir() contextDir {
	home := sys.Env("HOME")
	if home == "" {
		return ""
	}
	return contextDir(filepath.Join(home, ".vault-contexts"))
}

func (d contextDir) file() string { return filepath.Join(string(d), "contexts.json") }

// isAbsent is also true if HOME is unset, inaccessible or /dev/null, as in many pods.
func (d contextDir) isAbsent() bool {
	_, err := os.Lstat(string(d))
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
}

// Load takes no lock and creates nothing, so it works in a read-only home directory.
func (d contextDir) Load() (*ContextFile, error) {
	const unreadable = "Error reading %s: %w\n\nFix or remove the file. To run a command without it, set VAULT_CONTEXT=none."

	empty := &ContextFile{Version: contextsVersion, Contexts: map[string]SavedContext{}}
	if d.isAbsent() {
		return empty, nil
	}

	content, err := os.ReadFile(d.file())
	if errors.Is(err, fs.ErrNotExist) {
		return empty, nil
	}
	if err != nil {
		return nil, Usagef(unreadable, d.file(), err)
	}

	file, err := parseContexts(content)
	if err != nil {
		return nil, Usagef(unreadable, d.file(), err)
	}
	return file, nil
}

// Update applies change to the latest content. Other writers wait, so change must not block.
func (d contextDir) Update(change func(*ContextFile) error) error {
	lock, err := d.lock()
	if err != nil {
		return Usagef("Error saving the contexts: %w. Set HOME to a writable directory", err)
	}
	defer lock.Close()

	file, err := d.Load()
	if err != nil {
		return err
	}
	if err := change(file); err != nil {
		return err
	}

	content, err := json.MarshalIndent(file, "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Write(d.file(), append(content, '\n'), 0o600); err != nil {
		return Usagef("Error saving the contexts: %w", err)
	}

	d.pruneLogins(file.Contexts)
	return nil
}

// lock waits for other writers. The caller closes the file to unlock.
func (d contextDir) lock() (*os.File, error) {
	if d == "" {
		return nil, errors.New("there is no home directory")
	}
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return nil, err
	}

	lock, err := os.OpenFile(filepath.Join(string(d), "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		_ = lock.Close()
		return nil, err
	}
	return lock, nil
}

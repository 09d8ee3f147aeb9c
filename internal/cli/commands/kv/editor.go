package kv

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/shell"
	"github.com/strongroom/strongroom/internal/cli"
)

const (
	editorFileName    = "secret.json"
	editorStopTimeout = 2 * time.Second // from SIGTERM to SIGKILL
)

// editor runs the user's editor on a file. The file has a private directory, which also receives swap and backup files.
type editor struct {
	sys     cli.IO
	command string // in shell syntax
	dir     string
	keep    bool
	ignored chan os.Signal
}

// newEditor creates the directory. Until close, Ctrl-C neither cancels the command nor kills the process: editors use that key.
func newEditor(sys cli.IO) (*editor, error) {
	command := cmp.Or(strings.TrimSpace(sys.Env("VISUAL")), strings.TrimSpace(sys.Env("EDITOR")))
	if command == "" && sys.ReadPassword == nil {
		return nil, cli.Usagef("There is no terminal for vi: set VISUAL or EDITOR to an editor that needs none.")
	}
	if _, err := exec.LookPath(command); err == nil { // a path may have unquoted spaces
		command = shell.Quote(command)
	}

	dir, err := createEditorDir(sys)
	if err != nil {
		return nil, cli.Usagef("Error creating a private directory: %w. Set TMPDIR to a writable directory.", err)
	}

	e := &editor{sys: sys, command: cmp.Or(command, "vi"), dir: dir, ignored: make(chan os.Signal, 1)}
	if sys.ResetInterrupt != nil {
		sys.ResetInterrupt()
	}
	signal.Notify(e.ignored, os.Interrupt, syscall.SIGQUIT, syscall.SIGPIPE) // the editor would inherit signal.Ignore
	return e, nil
}

// createEditorDir prefers the file systems that are in memory.
func createEditorDir(sys cli.IO) (string, error) {
	const pattern = "vault-edit-"
	for _, parent := range []string{sys.Env("XDG_RUNTIME_DIR"), "/dev/shm"} {
		if !filepath.IsAbs(parent) {
			continue
		}
		if dir, err := os.MkdirTemp(parent, pattern); err == nil {
			return dir, nil
		}
	}
	return os.MkdirTemp(sys.Env("TMPDIR"), pattern)
}

func (e *editor) path() string { return filepath.Join(e.dir, editorFileName) }

func (e *editor) write(text string) error {
	if err := atomicfile.Write(e.path(), []byte(text), 0o600); err != nil {
		return cli.Usagef("Error writing the file to edit: %w. To use another directory, set XDG_RUNTIME_DIR.", err)
	}
	return nil
}

// open waits for the editor to exit, and returns the file's content.
func (e *editor) open(ctx context.Context) ([]byte, error) {
	// Without exec, the shell would die of a Ctrl-C, and would not pass on SIGTERM. env allows "NAME=value editor".
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", "exec env "+e.command+` "$1"`, "sh", e.path())
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = editorStopTimeout
	cmd.Stdin = e.sys.Stdin
	cmd.Stdout = e.sys.Stdout
	cmd.Stderr = e.sys.Stderr
	if !e.sys.OutIsTerminal { // keeps the editor's screen out of captured output
		cmd.Stdout = e.sys.Stderr
	}
	if err := cmd.Run(); err != nil {
		return nil, cli.Usagef("Nothing was written, because the editor %q failed: %w. VISUAL or EDITOR selects the editor.", e.command, err)
	}

	content, err := os.ReadFile(e.path())
	if err != nil {
		return nil, cli.Usagef("Error reading the edited file: %w", err)
	}
	return content, nil
}

// hasEdits is false for an empty file, which is what a failed save leaves on a full disk.
func (e *editor) hasEdits(original string) bool {
	content, err := os.ReadFile(e.path())
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return len(content) > 0 && string(content) != original
}

// keepFile makes close spare the file, and returns its path.
func (e *editor) keepFile() string {
	e.keep = true
	_ = os.Chmod(e.path(), 0o600) // the editor may have replaced it, but the directory is private anyway
	return e.path()
}

func (e *editor) close() {
	defer signal.Stop(e.ignored)
	if err := e.removeFiles(); err != nil {
		e.sys.Warn("WARNING! Delete " + cli.ShellWord(e.dir) + ", which may still contain the secret: " + err.Error())
	}
}

func (e *editor) removeFiles() error {
	if !e.keep {
		return os.RemoveAll(e.dir)
	}

	entries, err := os.ReadDir(e.dir)
	for _, entry := range entries {
		if entry.Name() != editorFileName {
			err = errors.Join(err, os.RemoveAll(filepath.Join(e.dir, entry.Name())))
		}
	}
	return err
}

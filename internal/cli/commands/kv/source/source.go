// Package source enumerates the texts that kv leaks searches: files, Git's index, and a Git history.
package source

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
)

// Kind says what part of a source a text is.
type Kind string

const (
	Content Kind = "content" // of a file
	Message Kind = "message" // of a commit or tag
)

// A Location identifies a text.
type Location struct {
	Kind     Kind
	Revision string // in a history: the commit's ID, or the name of a ref that leads to no commit
	File     string
}

// A Visitor receives the texts of a source. Names and errors come from the source, so they may contain secrets.
type Visitor interface {
	// Visit reads a text. An error stops the source.
	Visit(ctx context.Context, at Location, text io.Reader) error
	// Skip notes something that has no text of its own, such as "submodule".
	Skip(kind string)
	// Fail notes why the search is incomplete.
	Fail(err error)
}

// Files visits a file, or all below a directory. It follows a symbolic link or reads a FIFO only if that is path itself.
func Files(ctx context.Context, path string, v Visitor) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		v.Fail(err)
	case info.IsDir():
		visitDirectory(ctx, path, v)
	default:
		text := readInterruptibly(ctx, func() (io.ReadCloser, error) { return os.Open(path) })
		defer text.Close()
		visitText(ctx, path, text, v)
	}
}

// Stdin visits the standard input. If that is empty, the command that should have written it has probably failed.
func Stdin(ctx context.Context, stdin io.Reader, v Visitor) {
	pipe := readInterruptibly(ctx, func() (io.ReadCloser, error) { return io.NopCloser(stdin), nil })
	defer pipe.Close()

	text := bufio.NewReader(pipe)
	if _, err := text.Peek(1); err == io.EOF {
		v.Fail(errors.New("stdin is empty: check the command that writes to it"))
		return
	}
	visitText(ctx, "-", text, v)
}

// readInterruptibly returns a reader that fails as soon as ctx is done, even if opening or reading blocks, as with an idle pipe.
// Nothing can cancel those calls, so the goroutine stops when they return, or with the process.
func readInterruptibly(ctx context.Context, open func() (io.ReadCloser, error)) io.ReadCloser {
	r, w := io.Pipe()
	stop := context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })

	go func() {
		defer stop()
		text, err := open()
		if err != nil {
			w.CloseWithError(err)
			return
		}
		defer text.Close()

		_, err = io.Copy(w, text)
		w.CloseWithError(err)
	}()
	return r
}

func visitDirectory(ctx context.Context, dir string, v Visitor) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		v.Fail(err) // it may still have returned some entries
	}

	// filepath.Join would resolve "link/.." to another directory than the kernel does.
	prefix := strings.TrimRight(dir, "/") + "/"
	if prefix == "./" {
		prefix = ""
	}

	for _, entry := range entries {
		if ctx.Err() != nil {
			return
		}

		switch path := prefix + entry.Name(); entry.Type() {
		case fs.ModeDir:
			visitDirectory(ctx, path, v)
		case fs.ModeSymlink:
			v.Skip("symbolic link")
		case 0:
			visitFile(ctx, path, v)
		default:
			v.Skip("special file")
		}
	}
}

func visitFile(ctx context.Context, path string, v Visitor) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may have become a FIFO
	if err != nil {
		v.Fail(err)
		return
	}
	defer file.Close()

	visitText(ctx, path, file, v)
}

func visitText(ctx context.Context, name string, text io.Reader, v Visitor) {
	if err := v.Visit(ctx, Location{Kind: Content, File: name}, text); err != nil {
		v.Fail(err)
	}
}

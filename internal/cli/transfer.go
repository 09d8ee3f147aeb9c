package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/atomicfile"

	"github.com/hashicorp/vault/api"
)

// prepareToStream sets client up for a transfer that can take any time, and can be neither repeated nor wrapped.
// It does not clone the client, because a clone takes settings from the environment again.
func prepareToStream(client *api.Client) {
	client.SetClientTimeout(0)
	client.SetMaxRetries(0)
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
}

// uploadBody reports upload progress. It implements Seek, or the client library would buffer the whole body in memory.
type uploadBody struct {
	from     io.ReadSeeker
	progress *transferProgress
	complete atomic.Bool
	head     atomic.Pointer[[]byte]
}

// recordHead keeps enough of the snapshot to read its metadata.
func (u *uploadBody) recordHead(p []byte) {
	const enough = 64 << 10

	var head []byte
	if stored := u.head.Load(); stored != nil {
		head = *stored
	}
	if len(head) < enough {
		u.head.Store(new(append(head, p...)))
	}
}

func (u *uploadBody) Read(p []byte) (int, error) {
	n, err := u.from.Read(p)
	u.recordHead(p[:n])
	_, _ = u.progress.Write(p[:n])
	if err == io.EOF {
		u.complete.Store(true)
		u.progress.finish(", waiting for the server")
	}
	return n, err
}

// Seek ignores its arguments and rewinds to the start.
func (u *uploadBody) Seek(int64, int) (int64, error) {
	u.complete.Store(false)
	u.head.Store(nil)
	u.progress.restart()
	return u.from.Seek(0, io.SeekStart)
}

// oneShotReader is an io.ReadSeeker for a stream that can be read only once.
type oneShotReader struct {
	source  io.Reader
	started bool
}

func (p *oneShotReader) Read(b []byte) (int, error) {
	p.started = true
	return p.source.Read(b)
}

// Seek does nothing before the first Read, and fails after it.
func (p *oneShotReader) Seek(int64, int) (int64, error) {
	if p.started {
		return 0, errors.New("stdin cannot be read twice: pass a file instead")
	}
	return 0, nil
}

// saveFile replaces the named file with what fill writes. If that fails, the earlier file is kept. what names the content in errors.
func saveFile(name, what string, fill func(*os.File) error) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target // the file is replaced, not the link to it
	}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return usagef("Error saving the %s: %s is not a regular file", what, name)
	}
	var fillErr error // already has its message and exit code
	err := atomicfile.WriteFunc(name, 0o600, func(file *os.File) error {
		fillErr = fill(file)
		return fillErr
	})
	if err != nil && fillErr == nil {
		return usagef("Error saving the %s: %w", what, err)
	}
	return err
}

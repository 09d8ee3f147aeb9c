package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/strongroom/strongroom/internal/base/atomicfile"

	"github.com/hashicorp/vault/api"
)

// PrepareToStream sets client up for a transfer that can take any time, and can be neither repeated nor wrapped.
// It does not clone the client, because a clone takes settings from the environment again.
func PrepareToStream(client *api.Client) {
	client.SetClientTimeout(0)
	client.SetMaxRetries(0)
	client.SetWrappingLookupFunc(func(_, _ string) string { return "" })
}

// UploadBody reports upload progress. It implements Seek, or the client library would buffer the whole body in memory.
type UploadBody struct {
	From     io.ReadSeeker
	Progress *transferProgress
	Complete atomic.Bool
	Head     atomic.Pointer[[]byte]
}

// recordHead keeps enough of the snapshot to read its metadata.
func (u *UploadBody) recordHead(p []byte) {
	const enough = 64 << 10

	var head []byte
	if stored := u.Head.Load(); stored != nil {
		head = *stored
	}
	if len(head) < enough {
		u.Head.Store(new(append(head, p...)))
	}
}

func (u *UploadBody) Read(p []byte) (int, error) {
	n, err := u.From.Read(p)
	u.recordHead(p[:n])
	_, _ = u.Progress.Write(p[:n])
	if err == io.EOF {
		u.Complete.Store(true)
		u.Progress.Finish(", waiting for the server")
	}
	return n, err
}

// Seek ignores its arguments and rewinds to the start.
func (u *UploadBody) Seek(int64, int) (int64, error) {
	u.Complete.Store(false)
	u.Head.Store(nil)
	u.Progress.restart()
	return u.From.Seek(0, io.SeekStart)
}

// OneShotReader is an io.ReadSeeker for a stream that can be read only once.
type OneShotReader struct {
	Source  io.Reader
	started bool
}

func (p *OneShotReader) Read(b []byte) (int, error) {
	p.started = true
	return p.Source.Read(b)
}

// Seek does nothing before the first Read, and fails after it.
func (p *OneShotReader) Seek(int64, int) (int64, error) {
	if p.started {
		return 0, errors.New("stdin cannot be read twice: pass a file instead")
	}
	return 0, nil
}

// SaveFile replaces the named file with what fill writes. If that fails, the earlier file is kept. what names the content in errors.
func SaveFile(name, what string, fill func(*os.File) error) error {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target // the file is replaced, not the link to it
	}
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return Usagef("Error saving the %s: %s is not a regular file", what, name)
	}
	var fillErr error // already has its message and exit code
	err := atomicfile.WriteFunc(name, 0o600, func(file *os.File) error {
		fillErr = fill(file)
		return fillErr
	})
	if err != nil && fillErr == nil {
		return Usagef("Error saving the %s: %w", what, err)
	}
	return err
}

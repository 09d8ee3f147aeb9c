package schedule

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

const (
	fileScheme = "file://"
	stamp      = "20060102T150405.000Z" // the time in a file's name
	suffix     = ".snap"
)

// localAttempt writes a snapshot to the plan's directory.
type localAttempt struct {
	plan    Plan
	source  snapshot.Source
	created time.Time
}

// store writes a temporary file, and gives it its name only after it was synced, read again and checked.
func (a *localAttempt) store(ctx context.Context, _ *history, announce func(url string) error) (size int64, err error) {
	p, dir := a.plan, a.plan.PathPrefix
	file := filepath.Join(dir, p.FilePrefix+"-"+a.created.Format(stamp)+suffix)
	if err := announce(fileScheme + file); err != nil {
		return 0, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 0, err
	}
	if err := p.removeLeftovers(); err != nil {
		return 0, err
	}
	files, err := p.listFiles()
	if err != nil {
		return 0, err
	}
	tmp, err := os.CreateTemp(dir, "."+p.FilePrefix+"-*.tmp") // mode 0600
	if err != nil {
		return 0, err
	}
	defer os.Remove(tmp.Name()) // gone already if all went well
	w := io.Writer(tmp)
	if p.LocalMaxSpace > 0 {
		left := p.LocalMaxSpace
		for _, f := range files {
			left -= f.Size
		}
		w = &allowance{w, left, p.LocalMaxSpace}
	}
	err = a.source.Snapshot(ctx, w)
	if err == nil {
		err = tmp.Sync()
	}
	size, _ = tmp.Seek(0, io.SeekCurrent) // only for the budget and the metrics
	if err := errors.Join(err, tmp.Close()); err != nil {
		return size, err
	}
	if err := a.check(ctx, tmp.Name()); err != nil {
		return size, fmt.Errorf("the written snapshot failed verification and was deleted: %w", err)
	}
	if err := os.Rename(tmp.Name(), file); err != nil {
		return size, err
	}
	return size, syncDir(dir)
}

func (a *localAttempt) check(ctx context.Context, name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return a.source.CheckSnapshot(ctx, f)
}

func (a *localAttempt) prune(context.Context) error {
	files, err := a.plan.listFiles()
	for _, f := range a.plan.expired(files, a.created) {
		err = errors.Join(err, os.Remove(strings.TrimPrefix(f.URL, fileScheme)))
	}
	return err
}

// removeLeftovers removes the temporary files of attempts that were killed.
func (p Plan) removeLeftovers() error {
	entries, err := os.ReadDir(p.PathPrefix)
	for _, e := range entries {
		rest, ours := strings.CutPrefix(e.Name(), "."+p.FilePrefix+"-")
		random, temporary := strings.CutSuffix(rest, ".tmp")
		// Only digits: with more in between, it is the file of a plan with a longer prefix, which may be running.
		if ours && temporary && strings.Trim(random, "0123456789") == "" {
			err = errors.Join(err, os.Remove(filepath.Join(p.PathPrefix, e.Name())))
		}
	}
	return err
}

// listFiles lists the plan's snapshots on this node.
func (p Plan) listFiles() (files []Snapshot, err error) {
	entries, err := os.ReadDir(p.PathPrefix)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		created, ok := p.parseFileName(e.Name())
		if !ok || !e.Type().IsRegular() {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) { // pruned meanwhile
			continue
		}
		if err != nil {
			return nil, err
		}
		files = append(files, Snapshot{URL: fileScheme + filepath.Join(p.PathPrefix, e.Name()), Created: created, Size: info.Size(), Own: true})
	}
	return files, nil
}

// parseFileName returns the time of a snapshot of this plan; false for any other name.
func (p Plan) parseFileName(name string) (time.Time, bool) {
	rest, ours := strings.CutPrefix(name, p.FilePrefix+"-")
	text, snap := strings.CutSuffix(rest, suffix)
	created, err := time.Parse(stamp, text)
	return created, ours && snap && err == nil
}

// openFile opens one of the files that listFiles returns, so neither ".." nor a symbolic link leads out of the directory.
func (p Plan) openFile(url string) (io.ReadCloser, error) {
	files, err := p.listFiles()
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if f.URL == url {
			return os.OpenInRoot(p.PathPrefix, filepath.Base(url))
		}
	}
	return nil, ErrForeignURL
}

// clusterIDOfFile reads the ID from the beginning of a snapshot; "" if that fails.
func clusterIDOfFile(url string) string {
	f, err := os.Open(strings.TrimPrefix(url, fileScheme))
	if err != nil {
		return ""
	}
	defer f.Close()
	meta, _, _ := snapshot.State(f)
	return meta.ClusterID
}

// allowance is a writer that takes at most left bytes.
type allowance struct {
	to          io.Writer
	left, limit int64
}

func (a *allowance) Write(b []byte) (int, error) {
	if int64(len(b)) > a.left {
		return 0, fmt.Errorf("the snapshot does not fit within local_max_space (%d bytes): raise that limit, or keep fewer snapshots", a.limit)
	}
	n, err := a.to.Write(b)
	a.left -= int64(n)
	return n, err
}

// syncDir makes the names in dir durable.
func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

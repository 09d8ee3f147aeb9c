package logs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// Rotation says when the log file is rotated
// (https://developer.hashicorp.com/vault/docs/configuration#log_rotate_duration).
type Rotation struct {
	Every time.Duration // 0: by size alone
	Bytes int64         // 0: by time alone
	Files int           // rotated files to keep; 0: all, negative: none
}

// logFile appends to a file and rotates it. Safe for concurrent use.
type logFile struct {
	path     string
	rotation Rotation

	mu     sync.Mutex
	file   *os.File
	size   int64
	opened time.Time
}

// open opens the file at path. If path is a directory, it opens name in that directory.
func open(path, name string, r Rotation) (*logFile, error) {
	info, err := os.Stat(path)
	if err != nil && strings.HasSuffix(path, "/") {
		// A trailing slash asks for a directory. If that fails, opening the file reports an error.
		err = os.MkdirAll(path, 0o750)
		info, _ = os.Stat(path)
	}
	if err == nil && info.IsDir() {
		path = filepath.Join(path, name)
	}

	l := &logFile{path: path, rotation: r}
	return l, l.open()
}

func (l *logFile) open() error {
	f, err := os.OpenFile(l.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}

	l.file = f
	l.size = info.Size()
	l.opened = time.Now()
	return nil
}

// Write keeps appending if rotation fails, because losing logs is worse than exceeding the limit.
func (l *logFile) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	// If the path cannot be opened, the old file gets this line, and the next line tries again.
	reopenErr := l.reopenIfMoved()

	isFull := l.rotation.Bytes > 0 && l.size+int64(len(line)) > l.rotation.Bytes
	isOld := l.rotation.Every > 0 && time.Since(l.opened) >= l.rotation.Every
	isDue := isFull || isOld
	shouldRotate := isDue && reopenErr == nil && l.size > 0
	if shouldRotate && atomicfile.CheckRegular(l.path) == nil { // never rename /dev/stdout
		if err := l.rotate(); err != nil {
			fmt.Fprintln(os.Stderr, "log_file cannot be rotated:", err)
		}
	}

	n, err := l.file.Write(line)
	l.size += int64(n)
	return n, err
}

// reopenIfMoved opens the path again if it no longer names the open file.
func (l *logFile) reopenIfMoved() error {
	current, err := l.file.Stat()
	if errors.Is(err, os.ErrClosed) {
		return err
	}
	if err == nil && !current.Mode().IsRegular() {
		return nil // opening a pipe could block
	}
	if named, err := os.Stat(l.path); err == nil && os.SameFile(named, current) {
		return nil
	}

	old := l.file
	if err := l.open(); err != nil {
		return err
	}
	return old.Close()
}

func (l *logFile) rotate() error {
	l.opened = time.Now() // after an error, rotation by time waits a full period
	extension := filepath.Ext(l.path)
	base := strings.TrimSuffix(l.path, extension)
	if err := os.Rename(l.path, fmt.Sprintf("%s-%d%s", base, l.opened.UnixNano(), extension)); err != nil {
		return err
	}

	old := l.file
	if err := l.open(); err != nil {
		return err // keep writing to the renamed file
	}
	return errors.Join(old.Close(), l.prune(base, extension))
}

// prune deletes the oldest rotated files.
func (l *logFile) prune(base, extension string) error {
	if l.rotation.Files == 0 {
		return nil
	}

	entries, err := os.ReadDir(filepath.Dir(base)) // sorted by name, and so by time
	if err != nil {
		return err
	}
	renamed := regexp.MustCompile("^" + regexp.QuoteMeta(filepath.Base(base)) + `-\d{18,}` + regexp.QuoteMeta(extension) + "$")
	var files []string
	for _, entry := range entries {
		if renamed.MatchString(entry.Name()) {
			files = append(files, entry.Name())
		}
	}

	var errs []error
	for len(files) > max(0, l.rotation.Files) {
		errs = append(errs, os.Remove(filepath.Join(filepath.Dir(base), files[0])))
		files = files[1:]
	}
	return errors.Join(errs...)
}

func (l *logFile) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.file.Close()
}

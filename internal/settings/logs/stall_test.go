package logs

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A full pipe blocks a write, as a frozen volume does.
func TestStalledFileDoesNotBlockTheLogger(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()

	var stream strings.Builder
	logger, closeFile, err := New(Options{File: path}, "", &stream)
	if err != nil {
		t.Fatal(err)
	}

	var hasReturned atomic.Bool
	go func() {
		logger.Info(strings.Repeat("x", 2<<20))
		logger.Info("during the stall")
		hasReturned.Store(true)
	}()
	poll.Until(t, "the logger has returned", hasReturned.Load)
	if !strings.Contains(stream.String(), "during the stall") {
		t.Error("the stream lacks a line")
	}

	go io.Copy(io.Discard, pipe)
	if err := closeFile(); err != nil {
		t.Error(err)
	}
}

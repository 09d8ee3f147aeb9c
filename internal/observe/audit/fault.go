package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"
)

// IsDiskFull reports whether a device failed for lack of space.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// IsFailing reports whether the devices that were last used have a LastFailure. It does no I/O.
func (j *Journal) IsFailing() bool {
	k := j.current.Load()
	return k != nil && k.devices.LastFailure() != nil
}

// LastFailure returns an error if every device's last write failed or is stuck. One client's oversized record can cause
// that, so confirm it with Probe. d may be nil.
func (d *Devices) LastFailure() error {
	if d == nil {
		return nil
	}

	var failures []error
	for _, r := range d.list {
		err := r.lastFailure()
		if err == nil {
			return nil
		}
		failures = append(failures, err)
	}
	return fmt.Errorf("%w: %w", ErrNotRecorded, errors.Join(failures...))
}

func (r *recorder) lastFailure() error {
	if r.fault != nil {
		return r.fault
	}

	d := r.device
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.began.IsZero() && time.Since(d.began) > d.settings.timeout {
		return errors.New("a write to the device is stuck")
	}
	return d.failure
}

// Probe sends every device a test record, and returns nil as soon as one has written it. d may be nil.
func (d *Devices) Probe(ctx context.Context) error {
	if d == nil {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	failures := make([]error, len(d.list))
	var probes sync.WaitGroup
	for i, r := range d.list {
		probes.Go(func() {
			failures[i] = r.probe(ctx)
			if failures[i] == nil {
				cancel()
			}
		})
	}
	probes.Wait()

	if slices.Contains(failures, nil) {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrNotRecorded, errors.Join(failures...))
}

func (r *recorder) probe(ctx context.Context) error {
	if r.fault != nil {
		return r.fault
	}
	return r.writeTest(ctx)
}

// Files returns the files that the devices write to, and whether there is no other device. d may be nil.
func (d *Devices) Files() (paths []string, only bool) {
	if d == nil {
		return nil, false
	}

	for _, r := range d.list {
		if r.fault != nil {
			continue
		}
		if f, ok := r.device.sink.(*file); ok {
			paths = append(paths, f.path)
		}
	}
	return paths, len(paths) == len(d.list)
}

// ReleaseDeletedFiles closes the files that were deleted or moved, without waiting. A deleted file takes space while it
// is open, and an idle device would not notice. l may be nil.
func (l *Log) ReleaseDeletedFiles() {
	if l == nil {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range l.live {
		d.checkFile.Store(true)
		d.poke()
	}
}

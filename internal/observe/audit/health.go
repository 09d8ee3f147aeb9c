package audit

import (
	"context"
	"io"
	"os"
	"strings"
	"sync"
	"time"
	"uuid"
)

// Health is the state of a device on this node.
type Health struct {
	Path string
	File string // "" unless it writes to a file
	UDP  bool
	Err  error

	Discards bool // it keeps no records
}

// Test returns the health of the devices. Only a write shows that a device works, so each gets a test
// record, unless its last write succeeded after since. d may be nil.
func (d *Devices) Test(ctx context.Context, since time.Time) []Health {
	if d == nil {
		return nil
	}

	all := make([]Health, len(d.list))
	var tests sync.WaitGroup
	for i, r := range d.list {
		all[i] = Health{Path: r.path, Err: r.fault}
		if r.fault != nil {
			continue
		}

		switch s := r.device.sink.(type) {
		case *file:
			all[i].File = s.path
		case *socket:
			all[i].UDP = strings.HasPrefix(s.network, "udp")
		}

		if !r.device.isWorkingSince(since) {
			tests.Go(func() { all[i].Err = r.writeTest(ctx) })
		}
	}
	tests.Wait()

	for i, r := range d.list {
		if all[i].Err == nil { // a failing device's file system may hang
			all[i].Discards = discardsRecords(r.device.sink)
		}
	}
	return all
}

// discardsRecords also detects a link to /dev/null, and a standard output that is redirected there.
func discardsRecords(to sink) bool {
	switch s := to.(type) {
	case *file:
		info, err := os.Stat(s.path)
		return err == nil && isNullDevice(info)
	case stream:
		if f, ok := s.to.(*os.File); ok {
			info, err := f.Stat()
			return err == nil && isNullDevice(info)
		}
		return s.to == io.Discard
	}
	return false
}

func isNullDevice(info os.FileInfo) bool {
	for _, path := range []string{os.DevNull, "/dev/zero"} {
		if null, err := os.Stat(path); err == nil && os.SameFile(info, null) {
			return true
		}
	}
	return false
}

func (d *device) isWorkingSince(t time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	if !d.succeeded.After(t) {
		return false
	}
	isStuck := !d.began.IsZero() && time.Since(d.began) >= d.settings.timeout
	return !isStuck
}

// writeTest uses the path of Vault's test record.
func (r *recorder) writeTest(ctx context.Context) (err error) {
	now := time.Now()
	x := &Exchange{Request: Request{ID: uuid.NewV4().String(), Operation: "update", Path: "sys/audit/test", NamespaceID: "root"}}
	defer x.release()

	record := r.record(nil, x, nil, "", now)
	h := handed{line: &record}
	h.batch, h.room, err = r.device.submit(record, 0)
	if err != nil {
		return err
	}
	return r.device.wait(ctx, &h, now)
}

package audit

import (
	"context"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
)

// Health is the state of a device on this node.
type Health struct {
	Path string
	File string // "" unless it writes to a file
	UDP  bool
	Err  error
}

// Test returns the health of the devices that keep their records. Only a write shows that a device works, so each gets a test
// record, unless its last write succeeded after since. d may be nil.
func (d *Devices) Test(ctx context.Context, since time.Time) []Health {
	if d == nil {
		return nil
	}
	all := make([]Health, 0, len(d.list))
	var tests sync.WaitGroup
	for _, r := range d.list {
		h := Health{Path: r.path, Err: r.fault}
		if r.fault != nil {
			all = append(all, h)
			continue
		}
		switch s := r.device.sink.(type) {
		case *file:
			h.File = s.path
		case *socket:
			h.UDP = strings.HasPrefix(s.network, "udp")
		}
		if h.File == os.DevNull || r.device.sink == (stream{io.Discard}) {
			continue
		}
		all = append(all, h)
		if result := &all[len(all)-1].Err; !r.device.wroteSince(since) {
			tests.Go(func() { *result = r.writeTest(ctx) })
		}
	}
	tests.Wait()
	return all
}

func (d *device) wroteSince(t time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.succeeded.After(t) && (d.began.IsZero() || time.Since(d.began) < d.settings.timeout)
}

// writeTest uses the path of Vault's test record.
func (r *recorder) writeTest(ctx context.Context) (err error) {
	now := time.Now()
	x := &Exchange{Request: Request{ID: uuid.NewString(), Operation: "update", Path: "sys/audit/test", NamespaceID: "root"}}
	defer x.release()
	h := handed{line: new(r.record(nil, x, nil, "", now))}
	if h.batch, h.room, err = r.device.submit(*h.line, 0); err != nil {
		return err
	}
	return r.device.wait(ctx, &h, now)
}

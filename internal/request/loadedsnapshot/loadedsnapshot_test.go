package loadedsnapshot

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// hang is a download that never starts.
func hang(ctx context.Context) (io.ReadCloser, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestExpiryStopsALoadAndFreesItsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := NewSlot(Config{Dir: dir}, hclog.NewNullLogger())
		status, err := s.Fetch(t.Context(), "a", "url", time.Second, hang)
		if err != nil || status.Status != Loading {
			t.Fatal(status, err)
		}
		if _, err := s.Open(status.ID); err == nil || !strings.Contains(err.Error(), "still loading") {
			t.Errorf("while it loads: %v", err)
		}
		if names, _ := os.ReadDir(dir); len(names) > 0 {
			t.Errorf("a crash would leave %v", names)
		}
		files := s.current.table
		time.Sleep(lifetime - time.Minute)
		if _, ok := s.Status(); !ok {
			t.Error("it expired early")
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if _, err := s.Open(status.ID); err != errNotLoaded {
			t.Errorf("after its expiry: %v", err)
		}
		if _, err := files.data.Stat(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("its file is open: %v", err)
		}
	})
}

func TestALateFailureIsReportedAndReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSlot(Config{Dir: t.TempDir()}, hclog.NewNullLogger())
		if _, err := s.Fetch(t.Context(), "a", "url", time.Second, func(context.Context) (io.ReadCloser, error) {
			time.Sleep(time.Minute)
			return nil, errors.New("the bucket is gone")
		}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		if status, _ := s.Status(); status.Status != Failed || !strings.Contains(status.Error, "the bucket is gone") {
			t.Errorf("%+v", status)
		}
		if _, err := s.Fetch(t.Context(), "a", "url", time.Second, hang); err != nil {
			t.Errorf("the next load: %v", err)
		}
		s.Close()
		if _, ok := s.Status(); ok {
			t.Error("it is loaded after Close")
		}
	})
}

package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// transfer reports 1,000 KB, one a second.
func transfer(t *testing.T, terminal bool, total int64) string {
	var stderr strings.Builder
	synctest.Test(t, func(*testing.T) {
		p := newProgress(IO{Stderr: &stderr, ErrIsTerminal: terminal}, "Sending", total, true)
		for range 1000 {
			time.Sleep(time.Second)
			_, _ = p.Write(make([]byte, 1024))
		}
		p.finish(", done")
		p.stop()
	})
	return stderr.String()
}

func TestProgress(t *testing.T) {
	const last = "Sending: 1000 KB of 1000 KB (100%), done"
	if got := transfer(t, false, 1000<<10); strings.Count(got, "\n") != 10 || strings.ContainsAny(got, "\r\x1b") ||
		!strings.HasPrefix(got, "Sending: 100 KB of 1000 KB (10%)\n") || !strings.HasSuffix(got, last+"\n") {
		t.Errorf("a log gets %q", got)
	}
	if got := transfer(t, false, 0); strings.Count(got, "\n") != 9 || !strings.HasSuffix(got, "Sending: 1000 KB, done\n") {
		t.Errorf("without a size, a log gets %q", got)
	}
	if got := transfer(t, true, 1000<<10); strings.Count(got, "\n") != 1 || strings.Count(got, "\r") != 1000 || !strings.HasSuffix(got, "\r"+last+"\x1b[K\n") {
		t.Errorf("a terminal gets %q", got)
	}
}

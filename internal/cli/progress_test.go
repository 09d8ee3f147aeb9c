package cli

import (
	"context"
	"flag"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// transfer reports 1,000 KB, one a second.
func transfer(t *testing.T, total int64) string {
	var stderr strings.Builder
	synctest.Test(t, func(*testing.T) {
		p := NewProgress(IO{Stderr: &stderr}, "Sending", total, true)
		for range 1000 {
			time.Sleep(time.Second)
			_, _ = p.Write(make([]byte, 1024))
		}
		p.Finish(", done")
		p.Stop()
	})
	return stderr.String()
}

func TestProgress(t *testing.T) {
	const last = "Sending: 1000 KB of 1000 KB (100%), done"
	if got := transfer(t, 1000<<10); strings.Count(got, "\n") != 10 || strings.ContainsAny(got, "\r\x1b") ||
		!strings.HasPrefix(got, "Sending: 100 KB of 1000 KB (10%)\n") || !strings.HasSuffix(got, last+"\n") {
		t.Errorf("a log gets %q", got)
	}
	if got := transfer(t, 0); strings.Count(got, "\n") != 9 || !strings.HasSuffix(got, "Sending: 1000 KB, done\n") {
		t.Errorf("without a size, a log gets %q", got)
	}
}

func TestStatusLine(t *testing.T) {
	const first, second = eraseLine + "[1s] Working", eraseLine + "[1s] Sending: 3 B"
	work := func(c *Call) {
		time.Sleep(statusDelay + statusInterval/2)
		c.Println("out")
		_, _ = io.WriteString(c.StatusLine.Counter("Sending", 0), "abc")
		time.Sleep(statusInterval)
	}
	send := func(c *Call) {
		p := NewProgress(c.IO, "Sending", 0, true)
		time.Sleep(statusDelay - statusInterval/2)
		_, _ = io.WriteString(p, "abc")
		time.Sleep(statusInterval)
	}
	ask := func(c *Call) { _, _ = c.SecretInput(t.Context(), "Key") }
	for name, tc := range map[string]struct {
		outIsTTY, errIsTTY bool
		args               string
		body               func(*Call)
		want               string
	}{
		"terminal":       {true, true, "", work, first + eraseLine + "out\n" + second + eraseLine},
		"pipeline":       {false, true, "", work, "out\n"},
		"piped transfer": {false, true, "", send, "Sending: 3 B\n"},
		"background":     {true, true, "", work, "out\n"},
		"scan":           {true, true, "", work, "out\n"},
		"slow scan":      {true, true, "", func(*Call) { time.Sleep(lateStatusDelay + statusInterval/2) }, eraseLine + "[10s] Working" + eraseLine},
		"download":       {true, true, "", send, second + eraseLine},
		"save":           {true, true, "-format=json", send, second + eraseLine},
		"script":         {false, false, "", work, "out\n"},
		"JSON":           {true, true, "-format=json", work, "out\n"},
		"quick":          {true, true, "", func(*Call) {}, ""},
		"prompt":         {true, true, "", ask, "Key (will be hidden): \n"},
		"stdin":          {true, true, "", func(c *Call) { _, _ = io.ReadAll(c.Stdin) }, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var screen strings.Builder
			stdin, keyboard := io.Pipe()
			defer time.AfterFunc(2*statusDelay+statusInterval/2, func() { keyboard.Close() }).Stop()
			sys := IO{
				Stdin: stdin, Stdout: &screen, Stderr: &screen, OutIsTerminal: tc.outIsTTY, ErrIsTerminal: tc.errIsTTY,
				outIsPipe: !tc.outIsTTY, inBackground: func() bool { return name == "background" },
				LookupEnv:    func(string) (string, bool) { return "", false },
				ReadPassword: func(context.Context) ([]byte, error) { return io.ReadAll(stdin) },
			}
			long := Command{Activity: "Working", Output: Formatted, Setup: func(*flag.FlagSet) Action {
				return func(_ context.Context, c *Call) error { tc.body(c); return nil }
			}}
			long.Status = StatusEarly
			if mode, ok := map[string]StatusMode{"scan": StatusLate, "slow scan": StatusLate, "download": StatusLate, "save": StatusAlways}[name]; ok {
				long.Status = mode
			}
			if long.run(t.Context(), sys, "vault long", strings.Fields(tc.args)); screen.String() != tc.want {
				t.Errorf("%s: got %q, want %q", name, screen.String(), tc.want)
			}
		})
	}
}

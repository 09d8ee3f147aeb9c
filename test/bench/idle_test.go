//go:build faults

package main

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestIdle(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, length: 10 * time.Millisecond, idle: true, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	for _, want := range []string{"| 1 | active | ", "| 3 | active | ", "| 3 | standby | "} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no row %s:\n%s", want, &out)
		}
	}
}

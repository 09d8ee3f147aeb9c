//go:build release

package main

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestGrowth(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, length: 30 * time.Millisecond, growth: 2000, only: "KV v2", log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if n := strings.Count(out.String(), " % |\n"); n != 5 { // any secret, the table's two, and two starts
		t.Errorf("%d rows:\n%s", n, &out)
	}
}

//go:build release

package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestAccess(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, access: 20, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if strings.Count(out.String(), "\n| who, ") != 2 {
		t.Errorf("\n%s", &out)
	}
}

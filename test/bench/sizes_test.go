//go:build release

package main

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSizes(t *testing.T) {
	count := regexp.MustCompile(`(?m)^\| (\d+) \|`)
	for size, want := range map[string][]string{
		"secrets=100":   {"10", "100"},
		"leases=100":    {"10", "100"},
		"mounts=10":     {"1", "10"},
		"namespaces=10": {"1", "10"},
		"nodes=10":      {"1", "10"},
		"backup=100":    {"1", "10", "100"},
	} {
		t.Run(size, func(t *testing.T) {
			var out, log bytes.Buffer
			o := options{dir: t.TempDir(), size: size, conns: 4, patience: 5, length: 5 * time.Millisecond, log: &log}
			if err := run(t.Context(), o, &out); err != nil {
				t.Fatalf("%v\n%s", err, &log)
			}

			var got []string
			for _, row := range count.FindAllStringSubmatch(out.String(), -1) {
				got = append(got, row[1])
			}
			if !slices.Equal(got, want) {
				t.Errorf("the rows are for %v, want %v:\n%s", got, want, &out)
			}
		})
	}
}

func TestSizeIsChecked(t *testing.T) {
	for _, size := range []string{"secrets", "secrets=9", "policies=100"} {
		b := &bench{size: size}
		if _, err := b.measureSizes(t.Context()); err == nil || !strings.Contains(err.Error(), "-size") {
			t.Errorf("-size %s: %v", size, err)
		}
	}
}

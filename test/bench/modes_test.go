//go:build release

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/pprof/profile"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func TestCosts(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, length: 5 * time.Millisecond, costs: true, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if n := strings.Count(out.String(), " % |\n"); n != len(priced) {
		t.Errorf("%d rows:\n%s", n, &out)
	}
}

func TestProfilesAndAnotherVersion(t *testing.T) {
	var out, log bytes.Buffer
	programs, err := cluster.Build(t.Context(), &log)
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	o := options{dir: t.TempDir(), length: 5 * time.Millisecond, costs: true, only: "health", before: programs, profiles: t.TempDir(), log: &log}
	if err := run(t.Context(), o, &out); err != nil || !strings.Contains(out.String(), " (before: ") {
		t.Fatalf("%v\n%s%s", err, &out, &log)
	}
	for name, want := range map[string]string{"sys-health-plain.cpu": "cpu", "sys-health-before.allocs": "space"} {
		data, err := os.ReadFile(filepath.Join(o.profiles, name))
		if err != nil {
			t.Fatal(err)
		}
		if p, err := profile.ParseData(data); err != nil || p.PeriodType.Type != want {
			t.Errorf("%s is no profile of %s: %v", name, want, err)
		}
	}
}

func TestWrites(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, length: 5 * time.Millisecond, writes: true, conns: 8, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	for _, line := range []string{"with 8 connections", "\n| 1 | ", "\n| 3 | ", "\n| HTTP | ", "\n| Raft and its log | "} {
		if !strings.Contains(out.String(), line) {
			t.Errorf("no line %q:\n%s", line, &out)
		}
	}
}

func TestScale(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, leases: 1000, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if n := strings.Count(out.String(), " MiB |\n"); n != 2 {
		t.Errorf("%d rows:\n%s", n, &out)
	}
}

func TestRevoked(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, certificates: 400, length: 50 * time.Millisecond, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if !strings.Contains(out.String(), "| 400 | 40 | ") {
		t.Errorf("\n%s", &out)
	}
}

func TestChurn(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, churn: 300, length: time.Millisecond, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if n := strings.Count(out.String(), " MiB |\n"); n != 4 {
		t.Errorf("%d rows:\n%s", n, &out)
	}
}

func TestBackup(t *testing.T) {
	var out, log bytes.Buffer
	if err := run(t.Context(), options{dir: t.TempDir(), folder: 320, backup: true, conns: 4, length: time.Millisecond, log: &log}, &out); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	if !strings.Contains(out.String(), "a write has its receipt after") || strings.Count(out.String(), "\n| KV v2 ") != 2 {
		t.Errorf("\n%s", &out)
	}
}

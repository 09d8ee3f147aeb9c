//go:build faults

package main

import (
	"bytes"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// The tests have no Vault, so Strongroom's own binary takes its place here.
func TestVersus(t *testing.T) {
	var out, log bytes.Buffer
	binDir, err := cluster.Build(t.Context(), &log)
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	review, stop, err := startReviewer(4)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	b := &bench{review: review, conns: 4, length: 5 * time.Millisecond, log: &log}
	p := product{Name: "stand-in", binary: filepath.Join(binDir, "vault"), multiplier: 3}
	if err := b.measureProduct(t.Context(), &p, t.TempDir(), 1); err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	report{Cores: 2, Versus: []product{p}}.markdown(&out)
	for _, row := range []string{`KV v2 read, per second \| [1-9]`, `AppRole login, p99 \| [1-9]`, `Failover.* \| [1-9]`,
		`Kubernetes login and read, per second \| [1-9]`, `Memory after the load.* \| [1-9]\d* MiB \([1-9]`,
		`Kubernetes login and read, CPU time \| [1-9].* \+ [1-9].* \+ [1-9]`, `Kubernetes login and read, ceiling \| [1-9]`} {
		if !regexp.MustCompile(row).Match(out.Bytes()) {
			t.Errorf("no row matches %q:\n%s", row, &out)
		}
	}
}

func TestVersusRefusesAnotherProgram(t *testing.T) {
	b := &bench{vault: "/bin/true"}
	if _, err := b.measureVersus(t.Context()); err == nil || !strings.Contains(err.Error(), "must name Vault's binary") {
		t.Errorf("got %v", err)
	}
}

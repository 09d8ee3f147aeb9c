//go:build faults

package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// clocksVariable says that the servers' clocks of the day can be moved. The kernel has one such clock for all processes, so these servers are
// compiled with a time.Now that adds what a file says. Compiling everything anew takes minutes: only long runs do it.
const clocksVariable = "CHAOS_CLOCKS"

// farthest is how far a clock jumps, either way: less than the tokens of the clients live.
const farthest = 30 * time.Minute

const movedNow = `package time

import "sync/atomic"

// MovedBy is how many seconds the clock of the day is ahead.
var MovedBy atomic.Int64
`

const mover = `package main

import (
	"os"
	"strconv"
	"time"
)

func init() {
	go func() {
		for ; ; time.Sleep(20 * time.Millisecond) {
			text, _ := os.ReadFile(os.Getenv("CHAOS_CLOCK"))
			if seconds, err := strconv.ParseInt(string(text), 10, 64); err == nil {
				time.MovedBy.Store(seconds)
			}
		}
	}()
}
`

// buildMovable writes the server's programs to dir, with clocks that can be moved.
func buildMovable(ctx context.Context, dir string) error {
	root, err := gobuild.Root()
	if err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("go env GOROOT: %w", err)
	}
	standard := filepath.Join(string(bytes.TrimSpace(out)), "src", "time")
	source, err := os.ReadFile(filepath.Join(standard, "time.go"))
	if err != nil {
		return err
	}
	const asked = "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	if !bytes.Contains(source, []byte(asked)) {
		return errors.New("time.Now of this version of Go looks different: change buildMovable")
	}
	files := map[string]string{
		filepath.Join(standard, "time.go"):                   string(bytes.Replace(source, []byte(asked), []byte(asked+"\tsec += MovedBy.Load()\n"), 1)),
		filepath.Join(standard, "moved.go"):                  movedNow,
		filepath.Join(root, "cmd", "strongroom", "mover.go"): mover,
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for path, text := range files {
		overlay.Replace[path] = filepath.Join(dir, filepath.Base(path))
		if err := os.WriteFile(overlay.Replace[path], []byte(text), 0o600); err != nil {
			return err
		}
	}
	list, err := json.Marshal(overlay)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), list, 0o600); err != nil {
		return err
	}
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-overlay", filepath.Join(dir, "overlay.json"), "-o", filepath.Join(dir, "strongroom"), "./cmd/strongroom")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build servers whose clocks can be moved: %w\n%s", err, out)
	}
	// Nothing here runs the operator, but the cluster looks whether it is there.
	return errors.Join(os.Symlink("strongroom", filepath.Join(dir, "vault")), os.Symlink("strongroom", filepath.Join(dir, "strongroom-operator")))
}

// clockFile is what moves the clock of node i.
func (w *world) clockFile(i int) string { return filepath.Join(w.dir, fmt.Sprintf("clock-%d", i)) }

// moveClock sets a node's clock of the day ahead, or back.
func moveClock(w *world, n *cluster.Node, by time.Duration) {
	if err := os.WriteFile(w.clockFile(w.index(n)), []byte(strconv.Itoa(int(by/time.Second))), 0o600); err != nil {
		w.t.Error(err)
	}
}

// jump is how far a clock jumps this time.
func jump(w *world) time.Duration {
	return time.Duration((2*w.rng.Float64() - 1) * float64(farthest))
}

func clockOfLeader(w *world) (string, func()) {
	leader := w.leader()
	by := jump(w)
	moveClock(w, leader, by)
	return fmt.Sprintf("%s, by %s", leader.Name, by.Round(time.Second)), func() { moveClock(w, leader, 0) }
}

// clocksApart stay apart through a change of the leader.
func clocksApart(w *world) (string, func()) {
	for _, n := range w.Nodes {
		moveClock(w, n, jump(w))
	}
	<-time.After(100 * time.Millisecond)
	stepDown(w)
	return "", func() {
		for _, n := range w.Nodes {
			moveClock(w, n, 0)
		}
	}
}

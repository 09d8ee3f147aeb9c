package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// qemu refuses a binary of any other architecture.
const qemu = "qemu-aarch64"

const qemuAdvice = "note that only qemu 8 or earlier, as in Debian 12, can set the page size"

// machine is an emulated computer.
type machine struct {
	name    string
	flags   string // for qemu
	godebug string
	probe   string // what the probe must print there
}

var machines = []machine{
	{
		name:  "pi4",
		flags: "-cpu cortex-a72",
		// qemu's Cortex-A72 has the cryptography extension, which the Pi 4 lacks.
		godebug: "cpu.aes=off,cpu.pmull=off,cpu.sha1=off,cpu.sha2=off",
		probe:   "arm64 pages=4096 aes=false atomics=false",
	},
	{
		name:  "pi5",
		flags: "-cpu cortex-a76 -p 16384",
		probe: "arm64 pages=16384 aes=true atomics=true",
	},
}

// suite is a set of tests that take their binaries from [cluster.BinDirVariable].
type suite struct {
	pkg      string
	tests    string   // a pattern for -run
	commands []string // what the tests must run under qemu
}

var suites = []suite{
	{"./test/demo", "^TestDemo$", []string{"strongroom", "vault", "strongroom-operator"}},
	{"./test/compat/released", ".", []string{"strongroom", "vault"}},
}

func selectMachines(names []string) ([]machine, error) {
	if len(names) == 0 {
		return machines, nil
	}

	var selected []machine
	for _, name := range names {
		i := slices.IndexFunc(machines, func(m machine) bool { return m.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown machine %q: pass pi4 or pi5", name)
		}
		selected = append(selected, machines[i])
	}
	return selected, nil
}

// test runs all suites on the binaries in dir.
func (m machine) test(ctx context.Context, root, dir string) error {
	wrappers := filepath.Join(dir, m.name)
	if err := m.writeWrappers(wrappers); err != nil {
		return err
	}

	got, err := program.Output(ctx, "", "sh", filepath.Join(wrappers, "probe"))
	if err != nil {
		return fmt.Errorf("emulate %s: %w; %s", m.name, err, qemuAdvice)
	}
	if got != m.probe {
		return fmt.Errorf("emulate %s: the probe printed %q, want %q; %s", m.name, got, m.probe, qemuAdvice)
	}
	fmt.Printf("%s: %s\n", m.name, got)

	var failures []error
	for _, s := range suites {
		if err := s.run(ctx, root, wrappers); err != nil {
			failures = append(failures, fmt.Errorf("%s on %s: %w", s.pkg, m.name, err))
		}
	}
	return errors.Join(failures...)
}

// wrapper records its name in the file calls beside it, and runs a binary of the parent directory under qemu.
const wrapper = `#!/bin/sh
echo "${0##*/}" >>"${0%%/*}/calls"
export GODEBUG=%s
exec %s %s -0 "$0" "${0%%/*}/../%s" "$@"
`

// writeWrappers creates dir, with a script for each command. Unlike binfmt_misc, that changes nothing on the host.
func (m machine) writeWrappers(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	binaries := map[string]string{
		"strongroom":          "strongroom",
		"vault":               "strongroom",
		"strongroom-operator": "strongroom-operator",
		"probe":               "probe",
	}
	for command, binary := range binaries {
		script := fmt.Appendf(nil, wrapper, m.godebug, qemu, m.flags, binary)
		if err := os.WriteFile(filepath.Join(dir, command), script, 0o755); err != nil {
			return err
		}
	}
	return nil
}

// run runs the tests. It also fails if they did not use the wrappers, because they would pass with native binaries too.
func (s suite) run(ctx context.Context, root, wrappers string) error {
	callsFile := filepath.Join(wrappers, "calls")
	if err := os.WriteFile(callsFile, nil, 0o644); err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, "go", "test", "-count=1", "-timeout=60m", "-run", s.tests, s.pkg)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), cluster.BinDirVariable+"="+wrappers)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return err
	}

	calls, err := os.ReadFile(callsFile)
	if err != nil {
		return err
	}

	counts := map[string]int{}
	for command := range strings.FieldsSeq(string(calls)) {
		counts[command]++
	}
	for _, command := range s.commands {
		if counts[command] == 0 {
			return fmt.Errorf("the tests never ran %s under qemu: check that they use %s", command, cluster.BinDirVariable)
		}
		fmt.Printf("\tarm64 processes of %s: %d\n", command, counts[command])
	}
	return nil
}

// Command arm64 runs the walkthrough and the data of released versions on the release's arm64 binaries, under qemu-user.
// The tests, and Kubernetes, run natively.
//
//	go run ./test/arm64        emulates a Raspberry Pi 4, then a Pi 5
//	go run ./test/arm64 pi5    emulates only that one
//
// qemu-user reports another page size, but cannot change that of the host's kernel.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/test/helpers/apt"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "arm64:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, names []string) error {
	selected, err := selectMachines(names)
	if err != nil {
		return err
	}

	hasQEMU := func() bool {
		_, err := exec.LookPath(qemu)
		return err == nil
	}
	if err := apt.Install("qemu-user", "", hasQEMU); err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "strongroom-arm64-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	root, err := compile(ctx, dir)
	if err != nil {
		return err
	}

	var failures []error
	for _, m := range selected {
		failures = append(failures, m.test(ctx, root, dir))
	}
	return errors.Join(failures...)
}

// compile builds the binaries into dir, as a release does, and returns the root of the repository.
func compile(ctx context.Context, dir string) (root string, err error) {
	source, err := program.Find(ctx, "0.0.0-arm64")
	if err != nil {
		return "", err
	}

	if _, err := source.Compile(ctx, "linux", "arm64", dir, "strongroom", "strongroom-operator"); err != nil {
		return "", err
	}

	_, err = program.Output(ctx, source.Root, "env", "GOARCH=arm64", "go", "build", "-o", filepath.Join(dir, "probe"), "./test/arm64/probe")
	return source.Root, err
}

// Command demo runs the production guide before your eyes: three servers on
// loopback, an operator, a real Kubernetes, and a Secret that follows. Kubernetes comes
// from conda-forge if micromamba is on the PATH, and is otherwise built from source.
//
//	go run ./test/demo                     everything its own; Ctrl-C ends it
//	KUBECONFIG=FILE go run ./test/demo     in your cluster, in namespaces of its own that it removes
//	DEMO_EXIT=1 go run ./test/demo         ends by itself; non-zero if any step failed
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	go func() {
		<-ctx.Done()
		stop() // a second Ctrl-C does not wait for the cleaning up
	}()
	if err := newDemo(os.Stdout).play(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "\ndemo:", err)
		os.Exit(1)
	}
}

// newDemo is a demo that is shown on out.
func newDemo(out *os.File) *demo {
	exit := os.Getenv("DEMO_EXIT")
	return &demo{shell: shell{screen: newScreen(out)}, exit: exit != "" && exit != "0", choose: chooseKubernetes}
}

// play goes from step to step. An interrupt is a good end of it, unless it was to end by itself.
func (d *demo) play(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, d.close(ctx, err)) }()
	for _, part := range []func(context.Context) error{
		d.build, d.startServers, d.initialise, d.unseal, d.configure, d.store,
		d.startKubernetes, d.startOperator, d.authenticate, d.authorise, d.sync, d.rotate, d.status,
	} {
		if err := part(ctx); err != nil {
			switch {
			case ctx.Err() == nil:
				return err
			case d.exit:
				return errors.New("interrupted before the end")
			}
			return nil
		}
	}
	if d.exit {
		return nil
	}
	d.invite()
	<-ctx.Done()
	return nil
}

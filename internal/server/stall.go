package server

import (
	"context"
	"errors"
	"io"
	"time"
)

// abandonGrace is how long a server on a stalled volume may take to close its ports, and to update its pod's labels.
const abandonGrace = time.Second

var errAbandoned = errors.New("the data volume takes no writes, so the server has stopped without closing its files; " +
	"no acknowledged write is lost. See docs/operations/nodes.md#a-volume-is-stalled-or-read-only")

// run is openAndServe, but does not wait for a shutdown on a stalled volume. Any of its steps can hang there, even a line in the log.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	opened := make(chan *running, 1)
	serving, stopped := context.WithCancel(context.Background())
	var err error
	go func() {
		defer stopped()
		err = openAndServe(ctx, args, stdout, stderr, opened)
	}()

	select {
	case <-ctx.Done():
	case <-serving.Done():
	}

	select {
	case s := <-opened:
		if isStalled := s.node.AwaitStall(serving); isStalled {
			s.abandon()
			return errAbandoned
		}
	case <-serving.Done():
	}
	return err
}

// abandon closes all ports. The kernel keeps them open after the exit, for as long as one thread waits for the disk.
func (s *running) abandon() {
	ctx, cancel := context.WithTimeout(context.Background(), abandonGrace)
	defer cancel()

	// Each step may wait for a goroutine that hangs, so none is awaited.
	for _, srv := range s.servers {
		go srv.Close()
	}
	if port := s.node.Member().Port; port != nil {
		go port.Close()
	}
	if s.registration != nil {
		go s.registration.Stop(ctx)
	}
	<-ctx.Done()
}

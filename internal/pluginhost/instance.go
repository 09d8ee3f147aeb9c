package pluginhost

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/egress"
)

// maxCalls bounds the calls that wait for one instance, so that a plugin that hangs cannot fill the server's memory.
const maxCalls = 512

// Spec says how to start an Instance.
type Spec struct {
	Protocol Protocol
	// Command is called before each start. The command must have a Log.
	Command func(ctx context.Context) (Command, error)
	// Setup runs before the first call, and again after each restart.
	Setup func(ctx context.Context, a *Attachment) error
	// Cleanup names a method with an empty request, which is called when the instance is stopped; "" for none.
	Cleanup string
}

// Instance is one configured copy of a plugin. It starts on demand, and restarts after a crash. Its previous Attachment is always closed
// before the next one is set up. Safe for concurrent use.
type Instance struct {
	pool *Pool
	spec Spec

	mu      sync.Mutex
	current *attempt      // nil: it is stopped
	stopped chan struct{} // closed when the attempts before current have been cleaned up
	calls   int
	closed  bool
}

// attempt is one start of an instance.
type attempt struct {
	done       chan struct{} // closed when the other fields are set
	attachment *Attachment   // nil after an error
	err        error
	finishedAt time.Time
}

// Open returns an instance that is not yet started.
func (p *Pool) Open(spec Spec) *Instance {
	i := &Instance{pool: p, spec: spec, stopped: make(chan struct{})}
	close(i.stopped)

	p.mu.Lock()
	defer p.mu.Unlock()
	i.closed = p.closed
	if !i.closed {
		p.instances[i] = true
	}
	return i
}

// Use starts the instance if necessary, and runs use. If it does not start, the error is a *CallError with NotSent.
func (i *Instance) Use(ctx context.Context, use func(*Attachment) error) error {
	i.mu.Lock()
	i.calls++
	busy := i.calls > maxCalls
	i.mu.Unlock()
	defer func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		i.calls--
	}()
	if busy {
		return &CallError{NotSent: true, Err: fmt.Errorf("%d requests are already waiting for the plugin", maxCalls)}
	}

	a, err := i.attach(ctx)
	if err != nil {
		return &CallError{NotSent: true, Err: err}
	}
	defer a.calls.Done()
	return use(a)
}

// attach returns the running attachment. The caller must call its calls.Done.
func (i *Instance) attach(ctx context.Context) (*Attachment, error) {
	if err := egress.Check(ctx); err != nil { // a plugin can connect to anything
		return nil, err
	}

	for range 3 { // it can be stopped, or crash, between its start and the call
		a, pending, err := i.attachmentOrAttempt()
		if pending == nil {
			return a, err
		}

		select {
		case <-pending.done:
		case <-ctx.Done():
			return nil, fmt.Errorf("the plugin is still starting: %w", ctx.Err())
		}
		if pending.err != nil {
			return nil, pending.err
		}
	}
	return nil, errors.New("the plugin keeps exiting right after it starts")
}

// attachmentOrAttempt returns the running attachment, the error of a recent start, or an attempt to wait for.
func (i *Instance) attachmentOrAttempt() (*Attachment, *attempt, error) {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.closed {
		return nil, nil, ErrClosed
	}

	if last := i.current; last != nil {
		if !isClosed(last.done) {
			return nil, last, nil
		}
		if last.err != nil && time.Since(last.finishedAt) < i.pool.timeouts.Retry {
			return nil, nil, last.err
		}
		if last.err == nil && last.attachment.usable() {
			last.attachment.calls.Add(1)
			return last.attachment, nil, nil
		}
	}
	return nil, i.beginAttempt(), nil
}

// beginAttempt starts the instance in the background, once the previous attempts are cleaned up. The caller holds i.mu.
func (i *Instance) beginAttempt() *attempt {
	previousStopped := i.stop()
	next := &attempt{done: make(chan struct{})}
	i.current = next

	go func() {
		<-previousStopped
		next.attachment, next.err = i.start()
		next.finishedAt = time.Now()
		close(next.done)
	}()
	return next
}

func (i *Instance) start() (*Attachment, error) {
	ctx, cancel := context.WithTimeout(i.pool.ctx, i.pool.timeouts.Start)
	defer cancel()
	if ctx.Err() != nil {
		return nil, ErrClosed
	}

	command, err := i.spec.Command(ctx)
	if err != nil {
		return nil, err
	}
	w, err := i.pool.acquire(command, i.spec.Protocol)
	if err != nil {
		return nil, err
	}

	a := &Attachment{Command: command, id: rand.Text(), worker: w, timeouts: i.pool.timeouts}
	if err := i.spec.Setup(ctx, a); err != nil {
		a.drain(i.spec.Cleanup)
		i.pool.release(w)
		return nil, err
	}
	return a, nil
}

// stop drops the current attempt. The caller holds i.mu. The channel is closed when all attempts have been cleaned up.
func (i *Instance) stop() <-chan struct{} {
	c := i.current
	if c == nil {
		return i.stopped
	}

	stopped := make(chan struct{})
	i.current, i.stopped = nil, stopped
	go func() {
		defer close(stopped)
		<-c.done
		if c.err == nil {
			c.attachment.drain(i.spec.Cleanup)
			i.pool.release(c.attachment.worker)
		}
	}()
	return stopped
}

// Restart makes the next call start the instance in a different process.
func (i *Instance) Restart() {
	i.mu.Lock()
	defer i.mu.Unlock()
	if a := i.running(); a != nil {
		a.worker.retired.Store(true)
	}
	i.stop()
}

// Close stops the instance permanently, once its calls have returned. The channel is closed when it has stopped.
func (i *Instance) Close() <-chan struct{} {
	i.mu.Lock()
	i.closed = true
	stopped := i.stop()
	i.mu.Unlock()

	i.pool.mu.Lock()
	defer i.pool.mu.Unlock()
	delete(i.pool.instances, i)
	return stopped
}

// Running returns the command of the instance's process, or false if it has none.
func (i *Instance) Running() (Command, bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if a := i.running(); a != nil && a.usable() {
		return a.Command, true
	}
	return Command{}, false
}

func (i *Instance) running() *Attachment {
	if i.current == nil || !isClosed(i.current.done) {
		return nil
	}
	return i.current.attachment
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
